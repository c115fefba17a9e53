package dev.rowan.it.tls;

/**
 * A row of the table.
 *
 * @param etcd the expected result, "in" or "out", or one for each side with blanks between
 * @param rowan the same, unless docs/compatibility.md lists the case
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
