package dev.rowan.features.mirror.copy;

import java.time.Duration;

/**
 * Measures how long a lagging mirror has waited for events that were arriving, to decide whether
 * requests should bypass the mirror. Used by the thread of the {@link EventCopier}.
 *
 * <p>A small deletion request can cause so many events that a slow link needs minutes for them, and
 * every request that waits for the mirror would time out meanwhile. Two other causes of lag are
 * deliberately not counted. If the database is too slow, waiting throttles the writers. If no data
 * arrives, the source may be failing, and a forced switch then needs every acknowledged write.
 */
final class TransferDelay {
  /**
   * The tolerated delay is the request timeout divided by this, so that waiting requests succeed.
   */
  private static final int TIMEOUT_DIVISOR = 4;

  private final Lag lag;
  private final MirrorTiming timing;
  private Duration total = Duration.ZERO;

  /** The time spent waiting since data last arrived. */
  private Duration gap = Duration.ZERO;

  TransferDelay(Lag lag, MirrorTiming timing) {
    this.lag = lag;
    this.timing = timing;
  }

  /**
   * Records one attempt to take events from the watch. Data arrives in bursts, so a short gap
   * counts as part of the transfer once more data follows it.
   *
   * @param waited zero if the watch already had events
   * @param arrived whether any data has arrived since the previous attempt
   */
  void add(Duration waited, boolean arrived) {
    gap = gap.plus(waited);
    if (lag.revisions() == 0 || lag.time().compareTo(timing.poll()) <= 0) {
      reset();
    } else if (arrived) {
      total = gap.compareTo(timing.poll()) <= 0 ? total.plus(gap) : total;
      gap = Duration.ZERO;
    }
  }

  void reset() {
    total = Duration.ZERO;
    gap = Duration.ZERO;
  }

  boolean isTooLong() {
    return total.multipliedBy(TIMEOUT_DIVISOR).compareTo(timing.requestMax()) > 0;
  }
}
