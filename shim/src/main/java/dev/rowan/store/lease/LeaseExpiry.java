package dev.rowan.store.lease;

import dev.rowan.store.model.Leadership;
import dev.rowan.store.request.Command;
import java.time.Duration;
import java.util.function.Consumer;

/** Revokes expired leases. Runs on the timer thread. */
public final class LeaseExpiry {
  /** How often leases are checked (L-3). */
  public static final Duration PERIOD = Duration.ofMillis(500);

  /** The maximum number of leases revoked per period (L-3: 1,000 per second). */
  private static final int LEASES_MAX = 500;

  /** How long an instance that isn't the leader waits before it revokes an expired lease. */
  private static final Duration NON_LEADER_DELAY = Duration.ofSeconds(2);

  private final Leadership leadership;
  private final boolean elected;
  private final Consumer<Command<?>> submit;

  /**
   * Creates the lease expiry task for one instance.
   *
   * @param elected whether only an elected leader appends, rather than all instances
   * @param submit submits a command without waiting for its response
   */
  public LeaseExpiry(Leadership leadership, boolean elected, Consumer<Command<?>> submit) {
    this.leadership = leadership;
    this.elected = elected;
    this.submit = submit;
  }

  /**
   * Checks once for expired leases. In a quorum, only the leader revokes them. With a shared
   * database, another instance steps in if the leader fails to do so.
   *
   * @param leases whether the store has any leases; without leases, there is no need to wake the
   *     sequencer
   */
  public void expire(boolean leases) {
    boolean leads = leadership.isLeader();
    if (leases && (leads || !elected)) {
      submit.accept(new Command.ExpireLeases(LEASES_MAX, leads ? Duration.ZERO : NON_LEADER_DELAY));
    }
  }
}
