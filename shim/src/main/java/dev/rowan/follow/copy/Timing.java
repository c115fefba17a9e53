package dev.rowan.follow.copy;

import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadline;
import java.time.Duration;

/**
 * The intervals of a follower. No decision about ownership depends on them.
 *
 * @param clock the host's, which measures them
 * @param poll between two questions for the source's revision and alarms
 * @param retry before a failed step is tried again
 * @param answerMax for the source's answer to a short question, before another member is tried
 * @param switchMax until any instance abandons an unfinished switch
 * @param compare between two comparisons of the leases, and two checks of an absent former source
 * @param requestMax until a client's request fails
 */
public record Timing(
    Clock clock,
    Duration poll,
    Duration retry,
    Duration answerMax,
    Duration switchMax,
    Duration compare,
    Duration requestMax) {

  static final Duration ANSWER_MAX = Duration.ofSeconds(3);

  /** A server's intervals. Writes that wait for an abandoned switch are still served in time. */
  public static Timing of(Clock clock, Duration requestMax) {
    return new Timing(
        clock,
        Duration.ofSeconds(1),
        Duration.ofMillis(100),
        ANSWER_MAX,
        Duration.ofSeconds(3),
        Duration.ofSeconds(10),
        requestMax);
  }

  /** When a request that begins now fails. */
  public Deadline requestDeadline() {
    return clock.after(requestMax);
  }

  /** When a short question that is asked now has taken too long. */
  public Deadline answerDeadline() {
    return clock.after(answerMax);
  }
}
