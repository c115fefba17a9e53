package dev.rowan.store.host;

import java.time.Duration;

/**
 * The clock for all time-based decisions, such as timeouts and lease expiry. Seeded tests supply
 * their own clock and advance it. Code that only measures how long work takes, for metrics or
 * pacing, uses a {@code Stopwatch} instead. Thread-safe.
 */
public interface Clock {
  Clock SYSTEM = System::nanoTime;

  /** Returns the time in nanoseconds since an arbitrary origin. */
  long nanoTime();

  /**
   * Returns the wall-clock time in milliseconds since the epoch. It may jump in either direction.
   */
  default long millis() {
    return System.currentTimeMillis();
  }

  /** Returns the deadline that is the given duration from now. */
  default Deadline after(Duration time) {
    return new Deadline(this, nanoTime() + time.toNanos());
  }

  /** Returns the time elapsed since an earlier reading of {@link #nanoTime}. */
  default Duration since(long nanos) {
    return Duration.ofNanos(nanoTime() - nanos);
  }
}
