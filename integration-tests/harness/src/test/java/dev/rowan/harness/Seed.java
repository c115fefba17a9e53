package dev.rowan.harness;

/**
 * The seed for all random choices in tests. It has a fixed default, which {@code -Drowan.seed}
 * overrides.
 */
public final class Seed {
  private Seed() {}

  /** Returns the seed, and prints the option that reproduces the run. */
  public static long get() {
    long seed = Long.parseLong(System.getProperty("rowan.seed", "1"));
    System.out.println("seed: " + option(seed));
    return seed;
  }

  /** Returns the Maven option that sets the given seed. */
  public static String option(long seed) {
    return "-Drowan.seed=" + seed;
  }
}
