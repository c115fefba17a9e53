package dev.rowan.store.host;

import java.time.Duration;

/**
 * The monotonic clock that determines whether a timeout has elapsed or a lease has expired. Seeded
 * tests advance it manually. Pauses between polls use real time instead, because no decision
 * depends on them. Thread-safe.
 */
public interface Clock {
  Clock SYSTEM = System::nanoTime;

  /** Returns the time in nanoseconds since an arbitrary origin. */
  long nanoTime();

  /** Returns the deadline that is the given duration from now. */
  default Deadline after(Duration time) {
    return new Deadline(this, nanoTime() + time.toNanos());
  }

  /** Returns the time elapsed since an earlier reading of {@link #nanoTime}. */
  default Duration since(long nanos) {
    return Duration.ofNanos(nanoTime() - nanos);
  }
}
