package dev.rowan.features.quorum.members;

import dev.rowan.raft.LeadershipListener;
import dev.rowan.store.host.Clock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the current leader as seen by this member. Updated by Raft's timer thread, and readable
 * from any thread.
 */
public final class LeaderTracker implements LeadershipListener {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderTracker.class);

  private volatile KnownLeader known;
  private final Clock clock;
  private final ConcurrentLinkedQueue<Waiter> waiters = new ConcurrentLinkedQueue<>();

  /**
   * This member's view of the leadership.
   *
   * @param leaderId the leader's id, or 0 if no leader is known
   * @param sinceNanos the {@link Clock#nanoTime} at which {@code leaderId} last changed
   * @param changes the number of leader changes seen so far
   */
  record KnownLeader(long term, long leaderId, long sinceNanos, long changes) {
    boolean hasLeader() {
      return leaderId != 0;
    }
  }

  private record Waiter(long memberId, CompletableFuture<Void> leads) {}

  public LeaderTracker(Clock clock) {
    this.clock = clock;
    known = new KnownLeader(0, 0, clock.nanoTime(), 0);
  }

  Clock clock() {
    return clock;
  }

  @Override
  public void changed(long term, long leaderId) {
    KnownLeader before = known;
    boolean other = before.leaderId != leaderId;
    known =
        new KnownLeader(
            term,
            leaderId,
            other ? clock.nanoTime() : before.sinceNanos,
            before.changes + (other && leaderId != 0 ? 1 : 0));
    if (other) {
      LOG.atInfo()
          .addKeyValue("term", term)
          .addKeyValue("leader", Long.toHexString(leaderId))
          .log(leaderId == 0 ? "the quorum has no leader" : "the quorum has a leader");
    }
    complete();
  }

  private void complete() {
    long leader = known.leaderId;
    waiters.removeIf(one -> {
      if (one.memberId == leader) {
        one.leads.complete(null);
      }
      return one.leads.isDone();
    });
  }

  KnownLeader known() {
    return known;
  }

  /** Returns the Raft term, for use in response headers. */
  public long term() {
    return known.term;
  }

  /**
   * Returns a future that completes once the given member is the leader. A caller that gives up
   * waiting must complete the future, so that the tracker discards it.
   */
  CompletableFuture<Void> whenLeads(long memberId) {
    Waiter one = new Waiter(memberId, new CompletableFuture<>());
    waiters.add(one);
    complete();
    return one.leads;
  }
}
