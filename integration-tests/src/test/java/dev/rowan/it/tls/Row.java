package dev.rowan.it.tls;

/**
 * A TLS test case and its expected results.
 *
 * @param etcd the result expected from etcd: "in" (accepted), "out" (rejected), or a
 *     space-separated list with one result for each kind of connection
 * @param rowan the result expected from Rowan, which equals etcd's unless docs/dev/differences.md
 *     lists the case
 */
record Row<T>(String name, T input, String etcd, String rowan) {
  static final String IN = "in";
  static final String OUT = "out";

  Row(String name, T input, String expected) {
    this(name, input, expected, expected);
  }

  String expected(boolean ofRowan, int side) {
    String[] sides = (ofRowan ? rowan : etcd).split(" ", -1);
    return sides[sides.length == 1 ? 0 : side];
  }
}
