package dev.rowan.features.mirror.copy;

import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadline;
import java.time.Duration;

/**
 * The intervals and timeouts of a mirror. The safety of a switch doesn't depend on any of them.
 *
 * @param clock the host's clock, which measures all of these durations
 * @param poll the interval between polls of the source's revision and alarms
 * @param retry the delay before a failed step is retried
 * @param answerMax the timeout for a short call to the source, after which another member is tried
 * @param switchMax the time after which any instance may abandon an unfinished switch
 * @param compare the interval between comparisons of the leases, and between checks of an
 *     unreachable former source
 * @param requestMax the timeout for a client's request
 */
public record MirrorTiming(
    Clock clock,
    Duration poll,
    Duration retry,
    Duration answerMax,
    Duration switchMax,
    Duration compare,
    Duration requestMax) {

  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(3);

  /**
   * Returns the timing for a production server. A stalled switch is abandoned before the writes
   * that it has paused time out.
   */
  public static MirrorTiming of(Clock clock, Duration requestMax) {
    return new MirrorTiming(
        clock,
        Duration.ofSeconds(1),
        Duration.ofMillis(100),
        RESPONSE_TIMEOUT,
        Duration.ofSeconds(3),
        Duration.ofSeconds(10),
        requestMax);
  }

  /** Returns the deadline for a client request that starts now. */
  public Deadline requestDeadline() {
    return clock.after(requestMax);
  }

  /** Returns the deadline for a short call to the source, measured from now. */
  public Deadline responseDeadline() {
    return clock.after(answerMax);
  }
}
