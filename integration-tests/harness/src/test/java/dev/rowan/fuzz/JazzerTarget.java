package dev.rowan.fuzz;

/** The entry point in Jazzer's process, which passes each input to a {@link FuzzContract}. */
public final class JazzerTarget {
  /** The system property that names the contract's class. */
  static final String PROPERTY = "rowan.fuzz.target";

  private static final FuzzContract TARGET = target();

  private JazzerTarget() {}

  private static FuzzContract target() {
    try {
      var constructor = Class.forName(System.getProperty(PROPERTY)).getDeclaredConstructor();
      constructor.setAccessible(true);
      return (FuzzContract) constructor.newInstance();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Checks one input. Jazzer looks this method up by name. */
  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    TARGET.check(input);
  }
}
