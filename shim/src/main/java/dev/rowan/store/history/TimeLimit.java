package dev.rowan.store.history;

import java.time.Duration;

/** The deadline of a search, which then returns its results so far. */
record TimeLimit(long endNanos) {
  static TimeLimit of(Duration time) {
    return new TimeLimit(System.nanoTime() + time.toNanos());
  }

  boolean over() {
    return System.nanoTime() - endNanos > 0;
  }
}
