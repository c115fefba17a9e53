package dev.rowan.raft.member;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.ratis.Ratis;
import dev.rowan.raft.ratis.RatisState;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Transfers leadership to another voter. May be called from any thread; the Raft thread checks the
 * progress.
 */
final class LeaderTransfer {
  private static final long RETRY_MILLIS = 20;

  private final RatisState leadership;
  private final Ratis ratis;
  private final ScheduledExecutorService thread;
  private final RaftConfig.Timing timing;

  LeaderTransfer(
      RaftConfig.Timing timing,
      RatisState leadership,
      Ratis ratis,
      ScheduledExecutorService thread) {
    this.timing = timing;
    this.leadership = leadership;
    this.ratis = ratis;
    this.thread = thread;
  }

  /** See {@link RaftMember#transferLeadership}. */
  CompletableFuture<Void> to(long peerId) {
    if (!leadership.members().voter(peerId)) {
      return CompletableFuture.failedFuture(
          new RaftException.ChangeRejected("the target is not a voting member"));
    }
    if (!leadership.leads()) {
      return CompletableFuture.failedFuture(
          new RaftException.ChangeRejected("this member is not the leader"));
    }
    CompletableFuture<Void> moved = new CompletableFuture<>();
    startWhenReady(peerId, moved, System.nanoTime() + timing.proposal().toNanos());
    return moved;
  }

  /**
   * Starts the transfer once Ratis is able to perform it and the target is responding. Writes are
   * not blocked until then.
   */
  private void startWhenReady(long peerId, CompletableFuture<Void> moved, long deadlineNanos) {
    if (leadership.isReadyLeader() && isResponsive(peerId)) {
      var _ =
          ratis
              .administration()
              .transfer(peerId)
              .whenComplete((done, failure) -> awaitNewLeader(peerId, moved, deadlineNanos));
    } else if (leadership.leads() && System.nanoTime() - deadlineNanos < 0) {
      scheduleRetry(() -> startWhenReady(peerId, moved, deadlineNanos));
    } else {
      awaitNewLeader(peerId, moved, deadlineNanos);
    }
  }

  private boolean isResponsive(long peerId) {
    return peerId == leadership.memberId()
        || ratis.progress().stream()
            .filter(other -> other.peerId() == peerId)
            .anyMatch(other -> other.sinceContact().compareTo(timing.election()) < 0);
  }

  /**
   * Waits for the new leader, because with slow disks the election takes longer than Ratis'
   * timeout.
   */
  private void awaitNewLeader(long peerId, CompletableFuture<Void> moved, long deadlineNanos) {
    long leader = leadership.leaderId();
    if (leader == peerId) {
      moved.complete(null);
    } else if (leader == 0 && System.nanoTime() - deadlineNanos < 0) {
      scheduleRetry(() -> awaitNewLeader(peerId, moved, deadlineNanos));
    } else {
      moved.completeExceptionally(
          new RaftException.UnknownOutcome("the target has not become the leader yet"));
    }
  }

  private void scheduleRetry(Runnable step) {
    var _ = thread.schedule(step, RETRY_MILLIS, TimeUnit.MILLISECONDS);
  }
}
