package dev.rowan.store.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.net.grpc.TestCall;
import dev.rowan.proto.etcdserverpb.DefragmentResponse;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import dev.rowan.telemetry.metrics.Metrics;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests defragmentation (M-3) with clients that cancel their requests and retry. Each test runs the
 * worker thread's tasks itself.
 */
class DefragmenterTest {
  @TempDir Path directory;
  private final Queue<Runnable> thread = new ArrayDeque<>();
  private SmallStore store;
  private StoreSize size;
  private Defragmenter defragmenter;
  private int runs;
  private Runnable duringRun = () -> {};

  @BeforeEach
  void open() throws LogException {
    store = new SmallStore(directory);
    size = new StoreSize(store.log, null, Clock.SYSTEM);
    defragmenter =
        new Defragmenter(
            () -> {
              runs++;
              duringRun.run();
              while (store.log.defragment()) {
                // Keep going until no steps remain.
              }
              return false;
            },
            () -> 0,
            size,
            thread::add,
            new Metrics("test"));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private TestCall<DefragmentResponse> requestDefragment() {
    TestCall<DefragmentResponse> call = new TestCall<>();
    defragmenter.defragment(call);
    return call;
  }

  private void runThread() {
    thread.remove().run();
  }

  @Test
  void queuedRequestsShareOneRun() {
    TestCall<DefragmentResponse> first = requestDefragment();
    TestCall<DefragmentResponse> second = requestDefragment();

    runThread();

    assertThat(runs).isEqualTo(1);
    assertThat(thread).isEmpty();
    assertThat(first.answer).isCompletedWithValue(DefragmentResponse.getDefaultInstance());
    assertThat(second.answer).isCompletedWithValue(DefragmentResponse.getDefaultInstance());
  }

  /**
   * A request that arrives during a defragmentation needs another one, because the current run may
   * miss rows that the client has just deleted.
   */
  @Test
  void requestsArrivingDuringARunShareTheNextRun() {
    List<TestCall<DefragmentResponse>> later = new ArrayList<>();
    duringRun =
        () -> {
          if (runs == 1) {
            for (int i = 0; i < 3; i++) {
              later.add(requestDefragment());
            }
          } else {
            assertThat(later.getFirst().answer).isNotDone();
          }
        };
    requestDefragment();

    runThread();

    assertThat(runs).isEqualTo(2);
    for (TestCall<DefragmentResponse> call : later) {
      assertThat(call.answer).isCompletedWithValue(DefragmentResponse.getDefaultInstance());
    }
  }

  @Test
  void runIsSkippedWhenAllRequestsAreCancelled() {
    TestCall<DefragmentResponse> first = requestDefragment();
    TestCall<DefragmentResponse> second = requestDefragment();
    first.cancel();
    second.cancel();

    runThread();

    assertThat(runs).isZero();
    TestCall<DefragmentResponse> next = requestDefragment();
    runThread();
    assertThat(runs).isEqualTo(1);
    assertThat(next.answer).isDone();
  }

  @Test
  void failedRunReturnsErrorAndNextRunSucceeds() {
    Defragmenter failing =
        new Defragmenter(
            () -> {
              if (runs++ == 0) {
                throw new LogException.Unavailable("expected", new SQLException("by the test"));
              }
              return false;
            },
            () -> 0,
            size,
            thread::add,
            new Metrics("test"));
    TestCall<DefragmentResponse> first = new TestCall<>();
    failing.defragment(first);
    runThread();
    TestCall<DefragmentResponse> second = new TestCall<>();
    failing.defragment(second);
    runThread();

    assertThatThrownBy(first.answer::get)
        .isInstanceOf(ExecutionException.class)
        .cause()
        .isInstanceOf(EtcdException.class)
        .hasMessageContaining("request timed out");
    assertThat(second.answer).isCompleted();
  }

  @Test
  void unsharedLogIsDefragmentedByTheSequencer() {
    Set<String> threads = ConcurrentHashMap.newKeySet();
    RevisionLog observed =
        InterceptedLog.of((method, arguments) -> {
          threads.add(Thread.currentThread().getName());
          return method.invoke(store.log, arguments);
        });
    Defragmenter through =
        new Defragmenter(observed, store.sequencer, size, thread::add, new Metrics("test"));
    TestCall<DefragmentResponse> call = new TestCall<>();
    through.defragment(call);

    runThread();

    assertThat(call.answer).isCompletedWithValue(DefragmentResponse.getDefaultInstance());
    assertThat(threads).containsExactly("rowan-sequencer");
  }
}
