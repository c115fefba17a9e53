package dev.rowan.store.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.LogException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

final class ReadersTest {
  private final Queue<Runnable> queue = new ArrayDeque<>();
  private final Answers answers = new Answers();

  @Test
  void completedReadIsNotAlsoRejectedAsTimedOut() {
    Readers readers =
        new Readers(queue::add, MemoryPool.ofProcess().responses(), Clock.SYSTEM, Duration.ZERO);
    readers.run(reply -> answer(reply, "v"), answers);
    queue.remove().run();
    readers.rejectLate(System.nanoTime());

    assertThat(answers.seen).containsExactly("v", "completed");
  }

  @Test
  void timedOutReadIsRejectedOnceAndItsResponseIsDropped() {
    Readers readers =
        new Readers(queue::add, MemoryPool.ofProcess().responses(), Clock.SYSTEM, Duration.ZERO);
    readers.run(reply -> answer(reply, "v"), answers);
    readers.rejectLate(System.nanoTime());
    readers.rejectLate(System.nanoTime());
    queue.remove().run();

    assertThat(answers.seen).containsExactly(EtcdError.TIMED_OUT);
  }

  @Test
  void readIsNotRejectedBeforeItsDeadline() {
    Readers readers =
        new Readers(
            queue::add, MemoryPool.ofProcess().responses(), Clock.SYSTEM, Duration.ofDays(1));
    readers.run(reply -> answer(reply, "v"), answers);
    readers.rejectLate(System.nanoTime());

    assertThat(answers.seen).isEmpty();
  }

  @Test
  void reportingProgressExtendsTheReadDeadline() {
    Duration timeout = Duration.ofHours(1);
    Readers readers =
        new Readers(queue::add, MemoryPool.ofProcess().responses(), Clock.SYSTEM, timeout);
    readers.run(
        reply -> {
          long late = System.nanoTime() + timeout.toNanos();
          reply.progress();
          readers.rejectLate(late);
          answer(reply, "v");
        },
        answers);
    queue.remove().run();

    assertThat(answers.seen).containsExactly("v", "completed");
  }

  @Test
  void readFailsWithTimeoutWhenDatabaseIsUnavailable() {
    Readers readers =
        new Readers(
            queue::add, MemoryPool.ofProcess().responses(), Clock.SYSTEM, Duration.ofDays(1));
    readers.run(
        _ -> {
          throw new LogException.Unavailable("gone", new IllegalStateException());
        },
        answers);
    queue.remove().run();

    assertThat(answers.seen).containsExactly(EtcdError.TIMED_OUT);
  }

  @Test
  void readIsRejectedWhenQueueIsFull() {
    Readers readers =
        new Readers(
            _ -> {
              throw new RejectedExecutionException();
            },
            MemoryPool.ofProcess().responses(),
            Clock.SYSTEM,
            Duration.ZERO);

    assertThatThrownBy(() -> readers.run(reply -> answer(reply, "v"), answers))
        .isInstanceOfSatisfying(
            EtcdException.class,
            rejection -> assertThat(rejection.error()).isEqualTo(EtcdError.TOO_MANY_REQUESTS));
    readers.rejectLate(System.nanoTime());
    assertThat(answers.seen).isEmpty();
  }

  private static void answer(StreamObserver<String> reply, String value) {
    reply.onNext(value);
    reply.onCompleted();
  }

  /** Records the responses that a client would receive, in order. */
  private static final class Answers implements StreamObserver<String> {
    final List<Object> seen = new ArrayList<>();

    @Override
    public void onNext(String value) {
      seen.add(value);
    }

    @Override
    public void onError(Throwable t) {
      seen.add(((EtcdException) t).error());
    }

    @Override
    public void onCompleted() {
      seen.add("completed");
    }
  }
}
