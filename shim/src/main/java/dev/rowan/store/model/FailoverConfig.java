package dev.rowan.store.model;

import dev.rowan.store.host.Clock;
import java.time.Duration;

/**
 * Configures how a store reacts when its database fails over to another server or loses writes.
 *
 * @param stops whether possible data loss makes the store shut down instead of skipping revisions
 * @param replays whether the store replays the batches that a promoted standby is missing
 * @param reportWait how long the store waits after a failover for the other instances to report how
 *     far they had read the log
 * @param applyWait how long a replica's log must remain unchanged before the replica is assumed to
 *     have applied all writes
 * @param outageMax the longest database outage after which batches are still replayed
 * @param gapMax the maximum age of a missing batch at the start of the outage. If any is older,
 *     nothing is replayed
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
   * The default settings. They assume that an instance gives up on an unresponsive server within 5
   * s, and that a standby is promoted after 30 to 40 s (Patroni) or within two minutes (Amazon
   * RDS).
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
