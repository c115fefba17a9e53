package dev.rowan.store.compaction;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Chooses the pauses between the steps of pruning. Any thread counts written rows, and one at a
 * time asks for a pause.
 *
 * <p>Each written row becomes garbage at most once. So pruning keeps up if it removes rows a little
 * faster than clients write them, and then takes a steady share of the time between compactions:
 *
 * <pre>
 * clients write 4,000 rows a second, so pruning removes 5,000
 * a step removes 500 rows in 10 ms, so a pause of 90 ms follows
 * </pre>
 */
public final class Pace {
  /** Rows that are removed for each written row. */
  private static final double LEAD = 1.25;

  /** The longest pause, in multiples of the step's time. Pruning gets at least 5 % of the time. */
  private static final int PAUSE_STEPS_MAX = 19;

  /** The same if a client waits for the pruning, or the store needs the space: 25 %. */
  private static final int URGENT_PAUSE_STEPS_MAX = 3;

  private final Duration pauseMin;
  private final BooleanSupplier lacksSpace;
  private final LongSupplier nanoTime;

  /** Rows that were written since {@link #countedNanos}. */
  private final AtomicLong written = new AtomicLong();

  private volatile long countedNanos;
  private volatile boolean hadWriters;

  /**
   * @param pauseMin {@code --compaction-sleep-interval}
   * @param lacksSpace whether the store is near its quota
   */
  public Pace(Duration pauseMin, BooleanSupplier lacksSpace, LongSupplier nanoTime) {
    this.pauseMin = pauseMin;
    this.lacksSpace = lacksSpace;
    this.nanoTime = nanoTime;
    this.countedNanos = nanoTime.getAsLong();
  }

  /** Counts the rows of a commit. */
  public void written(int rows) {
    written.addAndGet(rows);
  }

  /** Whether clients have written since the step before the last one. */
  boolean hasWriters() {
    return hadWriters || written.get() > 0;
  }

  /**
   * The pause after a step.
   *
   * @param removed rows that the step removed
   * @param awaited whether a client waits for the pruning
   */
  Duration pauseAfter(int removed, Duration took, boolean awaited) {
    long now = nanoTime.getAsLong();
    long elapsedNanos = now - countedNanos;
    long rows = written.getAndSet(0);
    countedNanos = now;
    hadWriters = rows > 0;
    if (rows == 0) {
      return pauseMin;
    }
    long dueNanos = (long) ((double) elapsedNanos * removed / (LEAD * rows));
    int stepsMax = awaited || lacksSpace.getAsBoolean() ? URGENT_PAUSE_STEPS_MAX : PAUSE_STEPS_MAX;
    long pauseNanos = Math.min(dueNanos - took.toNanos(), stepsMax * took.toNanos());
    return Duration.ofNanos(Math.max(pauseNanos, pauseMin.toNanos()));
  }
}
