package dev.rowan.features.quorum.members;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.features.quorum.forward.PeerClient;
import dev.rowan.proto.rowanpb.MemberAnswer;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.proto.rowanpb.Members;
import dev.rowan.raft.RaftException;
import io.grpc.Context;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends membership changes to the leader, retrying until a leader responds or the request times
 * out. Thread-safe and non-blocking.
 */
final class MemberRequests {
  /** The delay before a membership change is sent to the leader again. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(50);

  /**
   * The number of election timeouts without a leader after which the quorum is considered
   * unhealthy.
   */
  private static final int LEADERLESS_MAX = 3;

  /**
   * The maximum time to retry a membership change while the leader reports an unhealthy quorum. The
   * report may be transient, because a healthy member on a busy host can be slow to respond. This
   * limit is below etcdctl's timeout of 5 s. Retries are also limited to three election timeouts.
   */
  private static final Duration UNHEALTHY_MAX = Duration.ofSeconds(3);

  private final LeaderTracker leaders;
  private final Function<MemberChange, CompletableFuture<MemberAnswer>> decisions;
  private final Membership membership;
  private final PeerClient carrier;
  private final ScheduledExecutorService timer;
  private final QuorumMembers.Options options;

  /**
   * @param decisions executes a change when this member is the leader; see {@link
   *     MemberDecisions#decide}
   */
  MemberRequests(
      LeaderTracker leaders,
      Function<MemberChange, CompletableFuture<MemberAnswer>> decisions,
      Membership membership,
      PeerClient carrier,
      ScheduledExecutorService timer,
      QuorumMembers.Options options) {
    this.leaders = leaders;
    this.decisions = decisions;
    this.membership = membership;
    this.carrier = carrier;
    this.timer = timer;
    this.options = options;
  }

  /** Returns a random, non-zero token that identifies a change. */
  static long token() {
    return ThreadLocalRandom.current().nextLong() | 1;
  }

  /**
   * Requests a change.
   *
   * @return a future that completes with the resulting members once this member has applied the
   *     change. It fails with the {@link dev.rowan.base.etcd.EtcdException} to send to the client
   */
  CompletableFuture<Members> request(MemberChange change) {
    long deadlineNanos = leaders.clock().nanoTime() + options.requestTimeout().toNanos();
    PendingChange pending = new PendingChange(change, deadlineNanos);
    var _ =
        timer.schedule(
            () -> pending.reject(EtcdError.TIMED_OUT),
            options.requestTimeout().toMillis(),
            TimeUnit.MILLISECONDS);
    pending.attempt();
    return pending.answer;
  }

  /** A change request that is in progress. */
  private final class PendingChange {
    private final MemberChange change;

    /**
     * The context of the client's call. Retries stop when the call is cancelled, because the client
     * may then resend the change itself.
     */
    private final Context call = Context.current();

    private final long deadlineNanos;
    private final CompletableFuture<Members> answer = new CompletableFuture<>();

    /**
     * The time at which the leader first reported an unhealthy quorum. Retries never overlap, so
     * this field needs no lock.
     */
    private @Nullable Long unhealthyNanos;

    PendingChange(MemberChange change, long deadlineNanos) {
      this.change = change;
      this.deadlineNanos = deadlineNanos;
    }

    void attempt() {
      if (answer.isDone() || call.isCancelled()) {
        return;
      }
      LeaderTracker.KnownLeader known = leaders.known();
      Duration left = Duration.ofNanos(deadlineNanos - leaders.clock().nanoTime());
      if (!known.hasLeader()) {
        withoutLeader(known);
      } else {
        var _ =
            (known.leaderId() == options.memberId()
                    ? decisions.apply(change)
                    : carrier
                        .carry(known.leaderId(), change.toByteString(), left)
                        .thenApply(MemberRequests::read))
                .whenComplete(this::onResponse);
      }
    }

    /**
     * Retries or rejects the membership change while there is no leader. Only additions are ever
     * rejected, because removing a member may be necessary to restore the quorum.
     */
    private void withoutLeader(LeaderTracker.KnownLeader known) {
      Duration leaderless = Duration.ofNanos(leaders.clock().nanoTime() - known.sinceNanos());
      boolean unhealthy =
          leaderless.compareTo(options.election().multipliedBy(LEADERLESS_MAX)) >= 0;
      if (options.strict() && change.hasAdd() && unhealthy) {
        reject(EtcdError.UNHEALTHY);
      } else {
        retryLater();
      }
    }

    private void retryLater() {
      var _ = timer.schedule(this::attempt, RETRY_AFTER.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void onResponse(@Nullable MemberAnswer given, @Nullable Throwable thrown) {
      if (given == null) {
        if (thrown != null && RaftException.NotDone.isCauseOf(thrown)) {
          retryLater();
        } else {
          reject(MemberProposals.rejection(thrown).error());
        }
        return;
      }
      switch (given.getOutcomeCase()) {
        case MEMBERS -> completeWhenApplied(given.getMembers());
        case REFUSAL -> {
          EtcdError error = errorNamed(given.getRefusal());
          if (error == EtcdError.NOT_LEADER
              || (error == EtcdError.UNHEALTHY && mayBeHealthySoon())) {
            retryLater();
          } else {
            reject(error);
          }
        }
        case OUTCOME_NOT_SET -> reject(EtcdError.INTERNAL);
      }
    }

    private boolean mayBeHealthySoon() {
      long now = leaders.clock().nanoTime();
      if (unhealthyNanos == null) {
        unhealthyNanos = now;
      }
      Duration unhealthy = Duration.ofNanos(now - unhealthyNanos);
      return unhealthy.compareTo(UNHEALTHY_MAX) < 0
          && unhealthy.compareTo(options.election().multipliedBy(LEADERLESS_MAX)) < 0;
    }

    /**
     * Completes the request once this member has applied the change. A removed member doesn't wait,
     * because it may never receive the entry.
     */
    private void completeWhenApplied(Members members) {
      boolean gone =
          members.getMembersList().stream().noneMatch(one -> one.getId() == options.memberId());
      if (gone || membership.view().changes() >= members.getChanges()) {
        answer.complete(members);
      } else if (!answer.isDone()) {
        var _ = timer.schedule(() -> completeWhenApplied(members), 1, TimeUnit.MILLISECONDS);
      }
    }

    private void reject(EtcdError error) {
      answer.completeExceptionally(error.exception());
    }
  }

  /**
   * Returns the error with the given name, or an internal error if the name is unknown, as it may
   * be when the leader runs a newer version.
   */
  private static EtcdError errorNamed(String name) {
    for (EtcdError error : EtcdError.values()) {
      if (error.name().equals(name)) {
        return error;
      }
    }
    return EtcdError.INTERNAL;
  }

  private static MemberAnswer read(ByteString bytes) {
    try {
      return MemberAnswer.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the leader's response can't be parsed", e);
    }
  }
}
