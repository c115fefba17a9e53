package dev.rowan.backup.continuous;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/** The time of a task's next run. It is due at first, and if the clock goes back. Any thread. */
final class Due {
  private final InstantSource clock;
  private Instant from = Instant.EPOCH;
  private Instant until = Instant.EPOCH;

  Due(InstantSource clock) {
    this.clock = clock;
  }

  synchronized boolean isDue() {
    Instant now = clock.instant();
    return now.isBefore(from) || !now.isBefore(until);
  }

  synchronized void after(Duration pause) {
    from = clock.instant();
    until = from.plus(pause);
  }
}
