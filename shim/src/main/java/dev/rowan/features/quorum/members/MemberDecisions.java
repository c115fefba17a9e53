package dev.rowan.features.quorum.members;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.rowanpb.MemberAnswer;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.raft.RaftMember;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * The leader's side of membership changes. Validates a change, appends it to the log, and responds.
 * Thread-safe and non-blocking.
 */
final class MemberDecisions {
  private final RaftMember raft;
  private final Membership membership;
  private final ReconfigurationCheck check;
  private final MemberProposals proposals;
  private final Reconciliation reconciliation;
  private final ScheduledExecutorService timer;
  private final Duration settleMax;
  private final LongAdder promotions = new LongAdder();

  /**
   * Creates the handler for membership changes.
   *
   * @param settleMax the maximum time to wait for Raft's configuration to match the member list
   *     before responding
   */
  MemberDecisions(
      RaftMember raft,
      Membership membership,
      ReconfigurationCheck check,
      MemberProposals proposals,
      Reconciliation reconciliation,
      ScheduledExecutorService timer,
      Duration settleMax) {
    this.raft = raft;
    this.membership = membership;
    this.check = check;
    this.proposals = proposals;
    this.reconciliation = reconciliation;
    this.timer = timer;
    this.settleMax = settleMax;
  }

  /** Returns the number of learners that this member has promoted. */
  long promotions() {
    return promotions.sum();
  }

  /**
   * Applies a membership change if the state of the cluster allows it. A response of {@link
   * EtcdError#NOT_LEADER} means that nothing was done, and that the caller must retry on the
   * leader.
   */
  CompletableFuture<MemberAnswer> decide(MemberChange change) {
    if (!raft.status().leader()) {
      return answer(EtcdError.NOT_LEADER);
    }
    // Check for a majority first, because the read index request below would hang if there were no
    // majority.
    if (check.rejection(change, membership.view()) == EtcdError.UNHEALTHY) {
      return answer(EtcdError.UNHEALTHY);
    }
    return raft.readIndex()
        .handle((index, thrown) ->
            thrown == null
                && raft.status().appliedIndex() >= index
                && membership.view().initialized())
        .thenCompose(current -> current ? decideNow(change) : answer(EtcdError.NOT_LEADER));
  }

  /**
   * Validates and proposes a change. At this point, this member has applied all earlier changes.
   */
  private CompletableFuture<MemberAnswer> decideNow(MemberChange change) {
    EtcdError rejection = check.rejection(change, membership.view());
    if (rejection != null) {
      return answer(rejection);
    }
    return raft.allRespond(check.membersToProbe(change))
        .thenCompose(all -> all ? propose(change) : answer(EtcdError.UNHEALTHY));
  }

  private CompletableFuture<MemberAnswer> propose(MemberChange change) {
    return proposals
        .propose(change)
        .thenCompose(outcome -> decided(change, outcome))
        .exceptionally(thrown -> rejected(MemberProposals.rejection(thrown).error()));
  }

  private CompletableFuture<MemberAnswer> decided(MemberChange change, MemberList.Outcome outcome) {
    EtcdError rejection = outcome.rejection();
    if (rejection != null) {
      return answer(rejection);
    }
    MemberAnswer answer =
        MemberAnswer.newBuilder().setMembers(outcome.memberList().toProto()).build();
    return switch (change.getChangeCase()) {
      case REMOVE -> whenSettled(change.getRemove(), answer);
      case PROMOTE -> {
        promotions.increment();
        yield whenSettled(change.getPromote(), answer);
      }
      case ADD, UPDATE, PUBLISH, BEGIN, ALONE, CHANGE_NOT_SET ->
          CompletableFuture.completedFuture(answer);
    };
  }

  /**
   * Delays the response until Raft's configuration reflects the membership change, so that the
   * client's next call sees the new quorum. Until then, it isn't safe for the operator to stop a
   * member.
   */
  private CompletableFuture<MemberAnswer> whenSettled(long memberId, MemberAnswer answer) {
    CompletableFuture<Boolean> settled = reconciliation.settled(memberId);
    var _ =
        timer.schedule(() -> settled.complete(false), settleMax.toMillis(), TimeUnit.MILLISECONDS);
    return settled.thenApply(done -> done ? answer : rejected(EtcdError.TIMED_OUT));
  }

  private static CompletableFuture<MemberAnswer> answer(EtcdError rejection) {
    return CompletableFuture.completedFuture(rejected(rejection));
  }

  private static MemberAnswer rejected(EtcdError rejection) {
    return MemberAnswer.newBuilder().setRefusal(rejection.name()).build();
  }
}
