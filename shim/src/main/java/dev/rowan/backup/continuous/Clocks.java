package dev.rowan.backup.continuous;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The wall clock labels points. It may jump, so the monotonic clock measures all durations.
 *
 * @param monotonic in milliseconds
 */
record Clocks(InstantSource wall, LongSupplier monotonic) {

  static final Clocks SYSTEM =
      new Clocks(InstantSource.system(), () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));

  Instant now() {
    return wall.instant();
  }

  long millis() {
    return monotonic.getAsLong();
  }

  /** The time since {@link #millis} returned a value. */
  Duration since(long millis) {
    return Duration.ofMillis(millis() - millis);
  }
}
