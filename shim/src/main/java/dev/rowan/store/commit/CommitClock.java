package dev.rowan.store.commit;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.History;
import java.util.function.LongSupplier;

/**
 * Gives batches their time, or says that it is unknown because this instance keeps no history. One
 * batch a second has it. Runs on the sequencer's thread.
 */
final class CommitClock {
  /** No time. */
  private static final long NONE = 0;

  private static final long PERIOD_NANOS = History.TIME_PRECISION.toNanos();

  private final LongSupplier millis;
  private final LongSupplier nanoTime;
  private volatile boolean on;
  private boolean stored;
  private long storedNanos;

  /**
   * Creates a clock that is off: times are unknown.
   *
   * @param millis since 1970
   * @param nanoTime never goes back
   */
  CommitClock(LongSupplier millis, LongSupplier nanoTime) {
    this.millis = millis;
    this.nanoTime = nanoTime;
  }

  void switchOn() {
    on = true;
  }

  /** The time for the next batch, as {@link Batch} takes it: 0 if the last stored one is recent. */
  long next() {
    if (stored && nanoTime.getAsLong() - storedNanos < PERIOD_NANOS) {
      return NONE;
    }
    return on ? millis.getAsLong() : Batch.UNKNOWN_TIME;
  }

  /** A batch with this time was appended. */
  void stored(long time) {
    if (time != NONE) {
      stored = true;
      storedNanos = nanoTime.getAsLong();
    }
  }
}
