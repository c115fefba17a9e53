package dev.rowan.store.host;

import java.time.Duration;

/** A point in time on a {@link Clock}. */
public record Deadline(Clock clock, long nanos) {
  public boolean hasPassed() {
    return clock.nanoTime() - nanos >= 0;
  }

  /** Returns the remaining time, which is negative once the deadline has passed. */
  public Duration remaining() {
    return clock.since(nanos).negated();
  }
}
