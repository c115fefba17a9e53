package dev.rowan.store.compaction;

import java.time.Duration;

/**
 * Chooses the number of rows for the next pruning step, based on the duration of the previous step.
 * Any thread may read the size, but only one thread at a time may update it.
 */
final class StepSize {
  /** The target for a step's maximum duration. Writers are blocked while a step runs. */
  private static final Duration STEP = Duration.ofMillis(10);

  /**
   * The minimum number of rows per step. It takes precedence over the target duration, because
   * every commit has a fixed cost.
   */
  private static final int ROWS_MIN = 50;

  /**
   * A pruning step that takes longer than this may shrink below the minimum number of rows. Its
   * time is then dominated by moving large values into the history, rather than by the fixed cost
   * of a commit.
   */
  private static final Duration LONG_STEP = Duration.ofMillis(500);

  private final int rowsMax;
  private volatile int rows;

  /** The duration of the fastest step so far. */
  private volatile long shortestNanos = Long.MAX_VALUE / 2;

  /**
   * @param rowsMax the maximum number of rows per step
   */
  StepSize(int rowsMax) {
    this.rowsMax = rowsMax;
    this.rows = Math.min(ROWS_MIN, rowsMax);
  }

  /** Returns the number of rows for the next step, which is at least 1. */
  int rows() {
    return rows;
  }

  /**
   * Adjusts the size after a step. The target duration is {@link #STEP} or twice the duration of
   * the fastest step, whichever is longer. This keeps steps from shrinking needlessly when the
   * commit alone is slow.
   *
   * @param removed the number of rows that the step removed. A step that removed none is ignored
   */
  void recordStep(int removed, Duration time) {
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

  /** Reduces the size after a failure, because the step may have timed out. */
  void failed() {
    rows = Math.max(1, rows / 10);
  }
}
