package dev.rowan.store.commit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.Pools;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.QueuedCommand;
import dev.rowan.telemetry.tracing.CallTrace;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class BacklogTest {
  private static final long MILLISECOND = Duration.ofMillis(1).toNanos();

  private final Backlog backlog = new Backlog(Pools.leaving(Account.QUEUES, 1 << 20), false);

  @Test
  void nextBatchWaitsForClientsOfPreviousBatch() {
    queue(32);

    backlog.committed(32, MILLISECOND);

    assertThat(backlog.targetQueueSize()).isEqualTo(31 + 28);
  }

  @Test
  void batchIsNotDelayedIfNothingWasQueuedDuringAppend() {
    backlog.committed(1, MILLISECOND);

    assertThat(backlog.targetQueueSize()).isZero();
  }

  @Test
  void twoClientsDoNotDelayEachOther() {
    queue(1);

    backlog.committed(1, MILLISECOND);

    assertThat(backlog.targetQueueSize()).isZero();
  }

  @Test
  void delayEndsOnceExpectedCommandsHaveArrived() throws InterruptedException {
    queue(10);
    backlog.committed(10, Duration.ofDays(1).toNanos());
    assertThat(backlog.poll(Duration.ZERO)).isNotNull();
    queue(9);

    backlog.awaitMore();
    backlog.committed(19, MILLISECOND);

    assertThat(backlog.targetQueueSize()).isEqualTo(17 + 17);
  }

  @Test
  void batchDelayIsSuspendedIfWaitingYieldedNoMoreCommands() {
    queue(1);
    backlog.committed(32, MILLISECOND);

    backlog.awaitMore();
    backlog.committed(32, MILLISECOND);

    assertThat(backlog.targetQueueSize()).isZero();
    for (int batch = 1; batch < 32; batch++) {
      backlog.committed(32, MILLISECOND);
    }
    assertThat(backlog.targetQueueSize()).isEqualTo(28);
  }

  private void queue(int commands) {
    for (int i = 0; i < commands; i++) {
      assertThat(
              backlog.offer(
                  new QueuedCommand<>(
                      new Command.BeginTerm(1),
                      Caller.INTERNAL,
                      new NoOpObserver<>(),
                      0,
                      CallTrace.NONE,
                      new QueuedCommand.Sender.Follower())))
          .isEmpty();
    }
  }

  private record NoOpObserver<R>() implements StreamObserver<R> {
    @Override
    public void onNext(R response) {}

    @Override
    public void onError(Throwable rejection) {}

    @Override
    public void onCompleted() {}
  }
}
