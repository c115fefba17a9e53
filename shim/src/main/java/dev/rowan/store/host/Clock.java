package dev.rowan.store.host;

import java.time.Duration;

/**
 * The monotonic clock that decides whether a timeout has passed or a lease has expired. A seeded
 * test moves it by itself. Pauses between polls take real time, because they decide nothing. Any
 * thread.
 */
public interface Clock {
  Clock SYSTEM = System::nanoTime;

  /** The time in nanoseconds since an arbitrary origin. */
  long nanoTime();

  /** The moment at which a duration will have passed. */
  default Deadline after(Duration time) {
    return new Deadline(this, nanoTime() + time.toNanos());
  }

  /** The time that has passed since an earlier {@link #nanoTime}. */
  default Duration since(long nanos) {
    return Duration.ofNanos(nanoTime() - nanos);
  }
}
