package dev.rowan.features.quorum.members;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.Head;
import dev.rowan.proto.rowanpb.MemberAnswer;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.proto.rowanpb.Members;
import dev.rowan.store.host.Clock;
import io.grpc.Context;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how a membership change is retried when the leader rejects it temporarily. */
class MemberRequestsTest {
  private static final long SELF = 1;
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final MemberChange REMOVAL = MemberChange.newBuilder().setRemove(2).build();
  private static final MemberAnswer DONE =
      MemberAnswer.newBuilder().setMembers(Members.getDefaultInstance()).build();

  private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);
  private final AtomicInteger attempts = new AtomicInteger();

  @AfterEach
  void stopTimer() {
    timer.shutdownNow();
  }

  private static MemberAnswer rejection(EtcdError error) {
    return MemberAnswer.newBuilder().setRefusal(error.name()).build();
  }

  /**
   * Requests a change from a fake leader. The given function returns the leader's response to each
   * attempt.
   */
  private CompletableFuture<Members> ask(Duration election, IntFunction<MemberAnswer> answers) {
    return ask(election, LONG, answers);
  }

  private CompletableFuture<Members> ask(
      Duration election, Duration requestTimeout, IntFunction<MemberAnswer> answers) {
    LeaderTracker leaders = new LeaderTracker(Clock.SYSTEM);
    leaders.changed(1, SELF);
    QuorumMembers.Options options =
        new QuorumMembers.Options(
            SELF,
            "m1",
            List::of,
            () -> new Head(Head.FRESH_POSITION, 1, -1, 0, 1),
            true,
            1,
            election,
            requestTimeout);
    return new MemberRequests(
            leaders,
            change -> CompletableFuture.completedFuture(answers.apply(attempts.incrementAndGet())),
            new Membership(List.of()),
            (to, request, atMost) -> {
              throw new AssertionError("this member leads");
            },
            timer,
            options)
        .request(REMOVAL);
  }

  /**
   * A quorum can appear unhealthy for a moment on a busy host, where a follower may respond to the
   * leader late.
   */
  @Test
  void changeSucceedsOnRetryIfQuorumIsBrieflyUnhealthy() {
    var answer = ask(LONG, attempt -> attempt == 1 ? rejection(EtcdError.UNHEALTHY) : DONE);

    assertThat(answer).succeedsWithin(LONG).isEqualTo(Members.getDefaultInstance());
    assertThat(attempts).hasValue(2);
  }

  @Test
  void changeFailsIfQuorumStaysUnhealthy() {
    var answer = ask(Duration.ofMillis(100), attempt -> rejection(EtcdError.UNHEALTHY));

    assertThat(answer)
        .failsWithin(LONG)
        .withThrowableThat()
        .havingCause()
        .isSameAs(EtcdError.UNHEALTHY.exception());
    assertThat(attempts).hasValueGreaterThan(1);
  }

  /**
   * A client that gave up may repeat its request, which would then conflict with its own earlier
   * change.
   */
  @Test
  void changeIsNotRetriedAfterCallIsCancelled() throws Exception {
    Context.CancellableContext call = Context.current().withCancellation();
    var answer =
        call.call(() ->
            ask(
                LONG,
                Duration.ofMillis(500),
                attempt -> {
                  call.cancel(null);
                  return attempt == 1 ? rejection(EtcdError.UNHEALTHY) : DONE;
                }));

    assertThat(answer).failsWithin(LONG);
    assertThat(attempts).hasValue(1);
  }

  @Test
  void rejectionForTooFewMembersIsNotRetried() {
    var answer = ask(LONG, attempt -> rejection(EtcdError.TOO_FEW_MEMBERS));

    assertThat(answer)
        .failsWithin(LONG)
        .withThrowableThat()
        .havingCause()
        .isSameAs(EtcdError.TOO_FEW_MEMBERS.exception());
    assertThat(attempts).hasValue(1);
  }
}
