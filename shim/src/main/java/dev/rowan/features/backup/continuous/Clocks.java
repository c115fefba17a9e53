package dev.rowan.features.backup.continuous;

import dev.rowan.store.host.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The two clocks of a backup. The wall clock provides the timestamps of restore points. Because it
 * may jump, all durations are measured with the monotonic clock.
 *
 * @param monotonic the monotonic clock, in milliseconds
 */
record Clocks(InstantSource wall, LongSupplier monotonic) {

  static Clocks of(Clock clock) {
    return new Clocks(
        () -> Instant.ofEpochMilli(clock.millis()),
        () -> TimeUnit.NANOSECONDS.toMillis(clock.nanoTime()));
  }

  Instant now() {
    return wall.instant();
  }

  long millis() {
    return monotonic.getAsLong();
  }

  /** Returns the time that has elapsed since {@link #millis} returned the given value. */
  Duration since(long millis) {
    return Duration.ofMillis(millis() - millis);
  }
}
