package dev.rowan.store.history;

import java.time.Duration;

/** The deadline after which a search returns the results that it has found so far. */
record TimeLimit(long endNanos) {
  static TimeLimit of(Duration time) {
    return new TimeLimit(System.nanoTime() + time.toNanos());
  }

  boolean over() {
    return System.nanoTime() - endNanos > 0;
  }
}
