package dev.rowan.store.commit;

import dev.rowan.store.apply.Command;
import dev.rowan.store.cluster.Leadership;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Revokes expired leases. Runs on the timer thread. */
public final class LeaseExpiry {
  /** How often leases are checked (L-3). */
  public static final Duration PERIOD = Duration.ofMillis(500);

  /** Leases revoked in one period at most (L-3: 1,000 a second). */
  private static final int LEASES_MAX = 500;

  /** How long after its expiry a lease is revoked by an instance that doesn't lead. */
  private static final Duration FOLLOWER_DELAY = Duration.ofSeconds(2);

  private final Leadership leadership;
  private final @Nullable LongSupplier quorumTerm;
  private final Consumer<Command<?>> submit;

  /** The quorum's term in which this member last led. */
  private long ledTerm = -1;

  /**
   * Revokes leases of one instance.
   *
   * @param quorumTerm the quorum's current term; null without a quorum
   * @param submit submits a command whose answer nobody waits for
   */
  public LeaseExpiry(
      Leadership leadership, @Nullable LongSupplier quorumTerm, Consumer<Command<?>> submit) {
    this.leadership = leadership;
    this.quorumTerm = quorumTerm;
    this.submit = submit;
  }

  /**
   * Checks once. Over a shared database, an instance that doesn't lead revokes a lease only if the
   * leader hasn't. In a quorum, only the leader does.
   */
  public void expire() {
    boolean leads = leadership.leads();
    if (quorumTerm == null) {
      Duration overdue = leads ? Duration.ZERO : FOLLOWER_DELAY;
      submit.accept(new Command.ExpireLeases(LEASES_MAX, overdue));
    } else if (leads) {
      long term = quorumTerm.getAsLong();
      boolean anew = term != ledTerm;
      ledTerm = term;
      submit.accept(new Command.ExpireLeases(LEASES_MAX, Duration.ZERO, anew));
    }
  }
}
