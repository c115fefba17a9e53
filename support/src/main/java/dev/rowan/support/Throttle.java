package dev.rowan.support;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits the rate of an action, such as logging a message that any client can trigger. Thread-safe.
 */
public final class Throttle {
  private final long nanos;
  private final LongSupplier nanoTime;
  private final AtomicLong next;

  public Throttle(Duration interval) {
    this(interval, System::nanoTime);
  }

  /**
   * Creates a throttle that allows the action immediately, and then once per interval of the given
   * clock.
   */
  public Throttle(Duration interval, LongSupplier nanoTime) {
    nanos = interval.toNanos();
    this.nanoTime = nanoTime;
    next = new AtomicLong(nanoTime.getAsLong());
  }

  /** Returns whether the action is allowed now. If it is, a new interval starts. */
  public boolean tryAcquire() {
    long now = nanoTime.getAsLong();
    long from = next.get();
    return now - from >= 0 && next.compareAndSet(from, now + nanos);
  }
}
