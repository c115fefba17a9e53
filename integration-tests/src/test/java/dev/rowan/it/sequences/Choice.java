package dev.rowan.it.sequences;

import java.util.List;
import java.util.SplittableRandom;

/** Makes random choices that are reproducible from a seed. Not thread-safe. */
final class Choice {
  private final SplittableRandom random;

  Choice(long seed) {
    random = new SplittableRandom(seed);
  }

  /** Returns one of the values at random. */
  @SafeVarargs
  final <T> T of(T... values) {
    return values[random.nextInt(values.length)];
  }

  /** Returns one of the values at random. */
  <T> T of(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  /** Returns true with the given probability, in percent. */
  boolean percent(int chance) {
    return random.nextInt(100) < chance;
  }

  /** Returns a random number between 0 (inclusive) and the bound (exclusive). */
  int below(int bound) {
    return random.nextInt(bound);
  }

  /** Returns a random number between the two bounds, both inclusive. */
  long between(long first, long last) {
    return random.nextLong(first, last + 1);
  }
}
