package dev.rowan.store.commit;

import dev.rowan.store.model.Leadership;
import dev.rowan.store.request.Command;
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
  private final @Nullable LongSupplier electedTerm;
  private final Consumer<Command<?>> submit;

  /** The term in which this member last led. */
  private long ledTerm = -1;

  /**
   * Revokes leases of one instance.
   *
   * @param electedTerm the current term if the leader is elected and alone appends; null if all
   *     instances append
   * @param submit submits a command whose answer nobody waits for
   */
  public LeaseExpiry(
      Leadership leadership, @Nullable LongSupplier electedTerm, Consumer<Command<?>> submit) {
    this.leadership = leadership;
    this.electedTerm = electedTerm;
    this.submit = submit;
  }

  /**
   * Checks once. Over a shared database, an instance that doesn't lead revokes a lease only if the
   * leader hasn't. If the leader is elected, only the leader does.
   *
   * @param leases whether the store has any. Without them, the sequencer need not wake up
   */
  public void expire(boolean leases) {
    boolean leads = leadership.leads();
    if (electedTerm == null) {
      Duration overdue = leads ? Duration.ZERO : FOLLOWER_DELAY;
      if (leases) {
        submit.accept(new Command.ExpireLeases(LEASES_MAX, overdue));
      }
    } else if (leads) {
      long term = electedTerm.getAsLong();
      boolean newLeader = term != ledTerm;
      ledTerm = term;
      if (leases || newLeader) {
        submit.accept(new Command.ExpireLeases(LEASES_MAX, Duration.ZERO, newLeader));
      }
    }
  }
}
