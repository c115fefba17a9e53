package dev.rowan.quorum.members;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.proto.rowanpb.Entry;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Appends changes of the members to the log, on the leader. Any thread; never waits. */
final class MemberProposals {
  private final RaftMember raft;
  private final Membership membership;

  MemberProposals(RaftMember raft, Membership membership) {
    this.raft = raft;
    this.membership = membership;
  }

  /**
   * Proposes a change.
   *
   * @return the outcome, once the change is applied here. Fails with the {@link EtcdException} for
   *     the client: {@link EtcdError#NOT_LEADER} if the change was not made and another member
   *     leads
   */
  CompletableFuture<MemberList.Outcome> propose(MemberChange change) {
    CompletableFuture<MemberList.Outcome> outcome = membership.outcome(change.getToken());
    CompletableFuture<MemberList.Outcome> answer = new CompletableFuture<>();
    Entry entry = Entry.newBuilder().setMemberChange(change).build();
    var _ =
        raft.propose(entry.toByteString())
            .whenComplete((position, thrown) -> {
              membership.forget(change.getToken());
              if (thrown != null) {
                answer.completeExceptionally(rejection(thrown));
              } else if (outcome.isDone()) {
                answer.complete(outcome.resultNow());
              } else {
                // The change came in a snapshot, which has no outcomes.
                answer.completeExceptionally(EtcdError.TIMED_OUT.exception());
              }
            });
    return answer;
  }

  /** The etcd error for a Raft error. */
  static EtcdException rejection(@Nullable Throwable thrown) {
    return switch (thrown) {
      case EtcdException rejection -> rejection;
      case RaftException.Busy e -> EtcdError.TOO_MANY_REQUESTS.exception();
      case RaftException.Stopped e -> EtcdError.STOPPED.exception();
      case RaftException.NotProposed e -> EtcdError.NOT_LEADER.exception();
      case RaftException e -> EtcdError.TIMED_OUT.exception();
      case CompletionException e -> rejection(e.getCause());
      case null, default -> EtcdError.INTERNAL.exception();
    };
  }
}
