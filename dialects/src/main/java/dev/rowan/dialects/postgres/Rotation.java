package dev.rowan.dialects.postgres;

/**
 * Detects that all instances are competing for the write lock, and therefore append roughly in
 * rotation. Each of them then reads the others' batches when it acquires the lock, so notifications
 * mostly waste CPU time. Used by the appending thread.
 *
 * <p>The log doesn't show which instance appended a batch, but it shows how many batches follow
 * each of this instance's. If only two of three instances write, the more active one appends at
 * least every second batch on average. It therefore sees no rotation, and its notifications tell
 * the idle instance about the batches of both.
 */
final class Rotation {
  /** The weight of the latest append in the moving averages. */
  private static final double WEIGHT = 1 / 8.0;

  private long lastPosition;
  private long lastNanos;

  /** The moving average of the fraction of appends that had to wait for the write lock. */
  private double waits;

  /** The moving average of the log's batches per append of this instance. */
  private double batches;

  /**
   * Records an append by this instance, and returns whether the instances are in rotation.
   *
   * @param waited whether this instance had to wait for the write lock
   * @param instances the number of live instances, including this one
   */
  boolean continuesWith(long position, long nanos, boolean waited, int instances) {
    boolean paused = lastPosition == 0 || nanos - lastNanos > PostgresNotifier.QUIET.toNanos();
    waits = paused ? 0 : average(waits, waited ? 1 : 0);
    batches = paused ? 0 : average(batches, (double) (position - lastPosition));
    lastPosition = position;
    lastNanos = nanos;
    return waits >= 0.5 && batches >= instances - 0.5;
  }

  private static double average(double previous, double latest) {
    return previous + WEIGHT * (latest - previous);
  }
}
