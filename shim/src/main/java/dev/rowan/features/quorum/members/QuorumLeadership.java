package dev.rowan.features.quorum.members;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.RaftStatus;
import dev.rowan.store.model.Leadership;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements leadership on top of Raft. As in etcd, the member list determines whether this member
 * is a learner.
 */
final class QuorumLeadership implements Leadership {
  private final long self;
  private final RaftMember raft;
  private final LeaderTracker leaders;
  private final Membership membership;
  private final LongSupplier promotions;
  private final ScheduledExecutorService timer;
  private final Duration timeout;

  /**
   * @param timeout the maximum time to wait for the new leader after a transfer
   */
  QuorumLeadership(
      long self,
      RaftMember raft,
      LeaderTracker leaders,
      Membership membership,
      LongSupplier promotions,
      ScheduledExecutorService timer,
      Duration timeout) {
    this.self = self;
    this.raft = raft;
    this.leaders = leaders;
    this.membership = membership;
    this.promotions = promotions;
    this.timer = timer;
    this.timeout = timeout;
  }

  /**
   * Returns this member's Raft status. The commit index and the applied index aren't read
   * atomically, so the commit index may appear to be the lower one. In that case it is raised to
   * the applied index.
   */
  @Override
  public LeaderStatus progress() {
    RaftStatus status = raft.status();
    long applied = Math.max(0, status.appliedIndex());
    return new LeaderStatus(
        status.leaderId(),
        membership.view().learner(self),
        Math.max(applied, status.commitIndex()),
        applied);
  }

  @Override
  public boolean isLeader() {
    return raft.status().leader();
  }

  @Override
  public Counters eventCounts() {
    return new Counters(leaders.known().changes(), promotions.getAsLong());
  }

  /**
   * Transfers leadership to a member. Raft rejects a target that has never been started, even if
   * the member list shows it as a voter.
   */
  @Override
  public CompletableFuture<Void> moveTo(long memberId) {
    if (!raft.status().leader()) {
      return CompletableFuture.failedFuture(EtcdError.NOT_LEADER.exception());
    }
    Member target = membership.view().member(memberId);
    if (target == null || target.getLearner()) {
      return CompletableFuture.failedFuture(EtcdError.BAD_TRANSFEREE.exception());
    }
    CompletableFuture<Void> moved = new CompletableFuture<>();
    if (memberId == self) {
      moved.complete(null);
    } else {
      var _ =
          raft.transferLeadership(memberId)
              .whenComplete((done, thrown) -> {
                if (thrown == null) {
                  awaitLeader(memberId, moved);
                } else {
                  moved.completeExceptionally(rejection(thrown));
                }
              });
    }
    return moved;
  }

  private void awaitLeader(long memberId, CompletableFuture<Void> moved) {
    CompletableFuture<Void> elected = leaders.whenLeads(memberId);
    EtcdException late = EtcdError.TRANSFER_TIMED_OUT.exception();
    var _ =
        elected.whenComplete((done, thrown) -> {
          if (thrown == null) {
            moved.complete(null);
          } else {
            moved.completeExceptionally(late);
          }
        });
    var _ =
        timer.schedule(
            () -> elected.completeExceptionally(late), timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  private EtcdException rejection(@Nullable Throwable thrown) {
    EtcdError error =
        switch (thrown) {
          case RaftException.ChangeRejected e ->
              raft.status().leader() ? EtcdError.BAD_TRANSFEREE : EtcdError.NOT_LEADER;
          case RaftException.Stopped e -> EtcdError.STOPPED;
          case null, default -> EtcdError.TRANSFER_TIMED_OUT;
        };
    return error.exception();
  }
}
