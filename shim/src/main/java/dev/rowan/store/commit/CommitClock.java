package dev.rowan.store.commit;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.History;
import java.util.function.LongSupplier;

/**
 * Assigns timestamps to batches, or marks the time as unknown if this instance doesn't retain
 * history. Only one batch per second carries a timestamp. Runs on the sequencer's thread.
 */
final class CommitClock {
  /** Indicates that a batch carries no timestamp. */
  private static final long NONE = 0;

  private static final long PERIOD_NANOS = History.TIME_PRECISION.toNanos();

  private final LongSupplier millis;
  private final LongSupplier nanoTime;
  private volatile boolean on;
  private boolean stored;
  private long storedNanos;

  /**
   * Creates a clock that is initially disabled, so it reports times as unknown.
   *
   * @param millis supplies the milliseconds since 1970
   * @param nanoTime a monotonic clock
   */
  CommitClock(LongSupplier millis, LongSupplier nanoTime) {
    this.millis = millis;
    this.nanoTime = nanoTime;
  }

  void switchOn() {
    on = true;
  }

  /**
   * Returns the timestamp for the next batch, in the form that {@link Batch} expects. Returns 0 if
   * a timestamp was stored recently.
   */
  long next() {
    if (stored && nanoTime.getAsLong() - storedNanos < PERIOD_NANOS) {
      return NONE;
    }
    return on ? millis.getAsLong() : Batch.UNKNOWN_TIME;
  }

  /** Records that a batch with the given timestamp was appended. */
  void stored(long time) {
    if (time != NONE) {
      stored = true;
      storedNanos = nanoTime.getAsLong();
    }
  }
}
