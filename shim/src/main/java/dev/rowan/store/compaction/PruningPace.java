package dev.rowan.store.compaction;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Chooses the pauses between pruning steps. Any thread may report written rows, but only one thread
 * at a time may request a pause.
 *
 * <p>Each written row becomes garbage at most once, so pruning keeps up if it removes rows slightly
 * faster than clients write them. It then uses a steady share of the time between compactions:
 *
 * <pre>
 * clients write 4,000 rows per second, so pruning removes 5,000
 * a step waits 4 ms for a commit and removes 500 rows in 10 ms, so a pause of 86 ms follows
 * </pre>
 */
public final class PruningPace {
  /** The number of rows to remove per written row. */
  private static final double REMOVAL_RATIO = 1.25;

  /**
   * The maximum pause, as a multiple of the step's duration. This gives pruning at least 5% of the
   * time.
   */
  private static final int PAUSE_FACTOR_MAX = 19;

  /**
   * The maximum pause while a client or the next compaction is waiting, as a multiple of the step's
   * duration. This gives pruning at least 25% of the time.
   */
  private static final int URGENT_PAUSE_FACTOR_MAX = 3;

  /**
   * The absolute limit on a pause, so that a step delayed by the disk isn't followed by a very long
   * pause.
   */
  private static final Duration PAUSE_MAX = Duration.ofSeconds(1);

  private final Duration pauseMin;
  private final BooleanSupplier nearQuota;
  private final LongSupplier nanoTime;

  /** The number of rows written since {@link #countedNanos}. */
  private final AtomicLong written = new AtomicLong();

  private volatile long countedNanos;
  private volatile long lastPauseNanos;
  private volatile boolean hadWriters;

  /**
   * @param pauseMin the value of {@code --compaction-sleep-interval}
   * @param nearQuota whether the store is near its quota, in which case the minimum pause is always
   *     used
   */
  public PruningPace(Duration pauseMin, BooleanSupplier nearQuota, LongSupplier nanoTime) {
    this.pauseMin = pauseMin;
    this.nearQuota = nearQuota;
    this.nanoTime = nanoTime;
    this.countedNanos = nanoTime.getAsLong();
  }

  /** Records the number of rows that a commit wrote. */
  public void written(int rows) {
    written.addAndGet(rows);
  }

  /** Returns whether clients have written anything since the second-to-last step. */
  boolean hasWriters() {
    return hadWriters || written.get() > 0;
  }

  /**
   * Returns how long to pause after a step.
   *
   * @param removed the number of rows that the step removed
   * @param awaited whether a client or the next compaction is waiting for pruning to finish
   */
  Duration pauseAfter(int removed, Duration took, boolean awaited) {
    long now = nanoTime.getAsLong();
    long elapsedNanos = now - countedNanos;
    long rows = written.getAndSet(0);
    countedNanos = now;
    hadWriters = rows > 0;
    long pauseNanos = 0;
    if (rows > 0 && !nearQuota.getAsBoolean()) {
      long cycleNanos = (long) ((double) elapsedNanos * removed / (REMOVAL_RATIO * rows));
      // The busy time includes the step itself and its waits for the disk and the sequencer.
      long busyNanos = elapsedNanos - lastPauseNanos;
      long longestNanos = took.toNanos() * (awaited ? URGENT_PAUSE_FACTOR_MAX : PAUSE_FACTOR_MAX);
      pauseNanos = Math.min(cycleNanos - busyNanos, Math.min(longestNanos, PAUSE_MAX.toNanos()));
    }
    lastPauseNanos = Math.max(pauseNanos, pauseMin.toNanos());
    return Duration.ofNanos(lastPauseNanos);
  }
}
