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
 * a step waits 4 ms for a commit and removes 500 rows in 10 ms, so a pause of 86 ms follows
 * </pre>
 */
public final class Pace {
  /** Rows that are removed for each written row. */
  private static final double LEAD = 1.25;

  /** The longest pause, in multiples of the step's time. Pruning gets at least 5 % of the time. */
  private static final int PAUSE_STEPS_MAX = 19;

  /** The same if a client or the next compaction waits for the pruning: 25 %. */
  private static final int AWAITED_PAUSE_STEPS_MAX = 3;

  /** The longest pause after a step that the disk held up. */
  private static final Duration PAUSE_MAX = Duration.ofSeconds(1);

  private final Duration pauseMin;
  private final BooleanSupplier lacksSpace;
  private final LongSupplier nanoTime;

  /** Rows that were written since {@link #countedNanos}. */
  private final AtomicLong written = new AtomicLong();

  private volatile long countedNanos;
  private volatile long lastPauseNanos;
  private volatile boolean hadWriters;

  /**
   * @param pauseMin {@code --compaction-sleep-interval}
   * @param lacksSpace whether the store is near its quota. Every pause is then the shortest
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
   * @param awaited whether a client or the next compaction waits for the pruning
   */
  Duration pauseAfter(int removed, Duration took, boolean awaited) {
    long now = nanoTime.getAsLong();
    long elapsedNanos = now - countedNanos;
    long rows = written.getAndSet(0);
    countedNanos = now;
    hadWriters = rows > 0;
    long pauseNanos = 0;
    if (rows > 0 && !lacksSpace.getAsBoolean()) {
      long cycleNanos = (long) ((double) elapsedNanos * removed / (LEAD * rows));
      // The step, and its waits for the disk and for the sequencer.
      long busyNanos = elapsedNanos - lastPauseNanos;
      long longestNanos = took.toNanos() * (awaited ? AWAITED_PAUSE_STEPS_MAX : PAUSE_STEPS_MAX);
      pauseNanos = Math.min(cycleNanos - busyNanos, Math.min(longestNanos, PAUSE_MAX.toNanos()));
    }
    lastPauseNanos = Math.max(pauseNanos, pauseMin.toNanos());
    return Duration.ofNanos(lastPauseNanos);
  }
}
