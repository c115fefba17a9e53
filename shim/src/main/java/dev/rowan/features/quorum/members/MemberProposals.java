package dev.rowan.features.quorum.members;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.proto.rowanpb.Entry;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Proposes membership changes to the Raft log while this member is the leader. Thread-safe and
 * non-blocking.
 */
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
   * @return a future that completes with the outcome once this member has applied the change. It
   *     fails with the {@link EtcdException} to send to the client, which is {@link
   *     EtcdError#NOT_LEADER} if the change was not made and another member is the leader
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
                // The outcome is unknown, because this member received the change as part of a
                // snapshot instead of applying its entry.
                answer.completeExceptionally(EtcdError.TIMED_OUT.exception());
              }
            });
    return answer;
  }

  /** Converts a Raft error to the corresponding etcd error. */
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
