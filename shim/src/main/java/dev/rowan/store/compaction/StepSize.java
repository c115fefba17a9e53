package dev.rowan.store.compaction;

import java.time.Duration;

/**
 * Chooses how many rows the next step of pruning takes, by the time that the last one took. Any
 * thread reads it, and one at a time updates it.
 */
final class StepSize {
  /** The longest time for a step. Writers wait for it. */
  private static final Duration STEP = Duration.ofMillis(10);

  /** Rows that a step takes even if that is longer: a commit takes its time for one row too. */
  private static final int ROWS_MIN = 50;

  /**
   * Time above which a step takes even fewer rows. Then it isn't the commit that takes long, but
   * large values on their way into the history.
   */
  private static final Duration LONG_STEP = Duration.ofMillis(500);

  private final int rowsMax;
  private volatile int rows;

  /** Duration of the fastest step so far. */
  private volatile long shortestNanos = Long.MAX_VALUE / 2;

  /**
   * @param rowsMax the most rows in a step
   */
  StepSize(int rowsMax) {
    this.rowsMax = rowsMax;
    this.rows = Math.min(ROWS_MIN, rowsMax);
  }

  /** Rows for the next step; at least 1. */
  int rows() {
    return rows;
  }

  /**
   * Learns from a step. The next one shall take {@link #STEP}, or twice as long as the fastest step
   * if that is more: where a commit alone takes longer, fewer rows save nothing.
   *
   * @param removed rows that the step removed. A step without any says nothing
   */
  void took(int removed, Duration time) {
    if (removed > 0) {
      long nanos = Math.max(1, time.toNanos());
      shortestNanos = Math.min(shortestNanos, nanos);
      long fitting = fitting(removed, nanos, STEP);
      long least = Math.min(ROWS_MIN, fitting(removed, nanos, LONG_STEP));
      rows = Math.clamp(Math.max(fitting, least), 1, rowsMax);
    }
  }

  private long fitting(int removed, long nanos, Duration wanted) {
    return removed * Math.max(wanted.toNanos(), 2 * shortestNanos) / nanos;
  }

  /** Takes fewer rows after a failure: the database may have taken too long. */
  void failed() {
    rows = Math.max(1, rows / 10);
  }
}
