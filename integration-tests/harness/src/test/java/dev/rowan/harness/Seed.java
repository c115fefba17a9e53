package dev.rowan.harness;

/** The seed of all random choices in tests. It is fixed unless {@code -Drowan.seed} sets one. */
public final class Seed {
  private Seed() {}

  /** Returns the seed, and prints the option that repeats it. */
  public static long get() {
    long seed = Long.parseLong(System.getProperty("rowan.seed", "1"));
    System.out.println("seed: " + option(seed));
    return seed;
  }

  /** The option of Maven that sets this seed. */
  public static String option(long seed) {
    return "-Drowan.seed=" + seed;
  }
}
