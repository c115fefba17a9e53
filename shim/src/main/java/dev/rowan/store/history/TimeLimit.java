package dev.rowan.store.history;

import java.time.Duration;

/** The time after which a search ends with what it has found. */
record TimeLimit(long endNanos) {
  static TimeLimit of(Duration time) {
    return new TimeLimit(System.nanoTime() + time.toNanos());
  }

  boolean over() {
    return System.nanoTime() - endNanos > 0;
  }
}
