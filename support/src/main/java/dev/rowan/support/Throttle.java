package dev.rowan.support;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits how often something happens, such as a log line that any client can cause. Safe for any
 * thread.
 */
public final class Throttle {
  private final long nanos;
  private final LongSupplier nanoTime;
  private final AtomicLong next;

  public Throttle(Duration between) {
    this(between, System::nanoTime);
  }

  /** Passes at once, and then once per interval of the given clock. */
  public Throttle(Duration between, LongSupplier nanoTime) {
    nanos = between.toNanos();
    this.nanoTime = nanoTime;
    next = new AtomicLong(nanoTime.getAsLong());
  }

  /** Returns whether it may happen now. If so, the interval starts again. */
  public boolean passes() {
    long now = nanoTime.getAsLong();
    long from = next.get();
    return now - from >= 0 && next.compareAndSet(from, now + nanos);
  }
}
