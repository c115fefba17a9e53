package dev.rowan.store.model;

import dev.rowan.store.host.Clock;
import java.time.Duration;

/**
 * Configures how a store reacts when its database fails over to another server or loses writes.
 *
 * @param stops whether the store shuts down, instead of skipping revisions, if writes may have been
 *     lost
 * @param replays whether the store replays the batches that a promoted standby is missing
 * @param reportWait how long the store waits for the other instances to report
 * @param applyWait how long the log must remain unchanged on a replica that may still be applying
 *     writes
 * @param outageMax the longest database outage after which batches are still replayed
 * @param gapMax the maximum age of the oldest missing batch when the outage starts; if that batch
 *     is older, nothing is replayed
 * @param clock the clock that measures these durations
 */
public record FailoverConfig(
    boolean stops,
    boolean replays,
    Duration reportWait,
    Duration applyWait,
    Duration outageMax,
    Duration gapMax,
    Clock clock) {
  /**
   * The default settings. They allow for an instance taking up to 5 s to give up on an unresponsive
   * server, for Patroni promoting a standby after 30 to 40 s, and for Amazon RDS doing so within
   * two minutes.
   */
  public static final FailoverConfig DEFAULTS =
      new FailoverConfig(
          false,
          true,
          Duration.ofSeconds(6),
          Duration.ofSeconds(5),
          Duration.ofMinutes(2),
          Duration.ofMinutes(1),
          Clock.SYSTEM);

  public FailoverConfig with(boolean stops, boolean replays) {
    return new FailoverConfig(stops, replays, reportWait, applyWait, outageMax, gapMax, clock);
  }
}
