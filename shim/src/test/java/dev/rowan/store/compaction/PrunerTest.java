package dev.rowan.store.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.commit.SmallStore;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrunerTest {
  @TempDir Path directory;
  private final PruningPace pace = new PruningPace(Duration.ZERO, () -> false, System::nanoTime);

  private Pruner pruner(SmallStore store, ScheduledThreadPoolExecutor timer, int rowsMax) {
    return pruner(store, timer, rowsMax, null);
  }

  private Pruner pruner(
      SmallStore store,
      ScheduledThreadPoolExecutor timer,
      int rowsMax,
      @Nullable Predicate<byte[]> kept) {
    return pruner(store, timer, rowsMax, _ -> Duration.ZERO, kept);
  }

  private Pruner pruner(
      SmallStore store,
      ScheduledThreadPoolExecutor timer,
      int rowsMax,
      Pruner.Delay delay,
      @Nullable Predicate<byte[]> kept) {
    return new Pruner(
        store.state.index(),
        store.removal,
        timer,
        rowsMax,
        pace,
        delay,
        () -> store.view().compactRevision(),
        kept);
  }

  /**
   * Pruning runs in small steps, concurrently with a write. It finds the garbage in key order, but
   * deletes the rows in revision order.
   */
  @Test
  void pruningLeavesOnlyReadableRows() throws Exception {
    try (SmallStore store = new SmallStore(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      for (int i = 0; i < 40; i++) {
        store.put("k" + i % 7, "" + i);
        store.put("once" + i, "");
        store.delete("once" + i);
      }
      long compactRevision = store.view().revision() - 1;
      store.compact(compactRevision);
      long[] before = store.view().garbage(compactRevision, null, Integer.MAX_VALUE).ids();

      pruner(store, timer, 3).compacted();
      store.put("k0", "meanwhile");

      await().until(() -> store.view().garbage(compactRevision, null, 1).ids().length == 0);
      assertThat(before).hasSizeGreaterThan(100).isSorted();
      await().until(() -> store.log.rows(before).stream().allMatch(Objects::isNull));
      assertThat(store.view().count(new byte[0], null)).isEqualTo(7);
      assertThat(store.log.rows(store.visible())).doesNotContainNull().hasSize(7);
    }
  }

  @Test
  void rowsArePrunedEvenIfPrefetchFails() throws Exception {
    RevisionLog file = Endpoint.parse("", directory).open(true);
    List<Long> readAhead = new CopyOnWriteArrayList<>();
    RevisionLog log =
        InterceptedLog.of((method, arguments) -> {
          if (method.getName().equals("readAhead")) {
            LongStream.of((long[]) arguments[0]).forEach(readAhead::add);
            throw new LogException.Unavailable("reading", new IOException("by this test"));
          }
          return method.invoke(file, arguments);
        });
    try (SmallStore store = new SmallStore(log);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      store.put("a", "1");
      store.put("a", "2");
      store.compact(3);
      pace.written(2);

      pruner(store, timer, 1).compacted();

      await().until(() -> store.garbage(1).ids().length == 0);
      assertThat(readAhead).containsExactly(RowId.of(2, 0));
    }
  }

  /** The rows are so large that a transaction can't move all the rows that a step requests. */
  @Test
  void largeRowsAreMovedIntoHistoryInSeveralSteps() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      String large = "x".repeat(3 << 19);
      for (int i = 0; i < 14; i++) {
        store.put("a", large);
      }
      long compactRevision = store.view().revision();
      store.compact(compactRevision);
      long[] garbage = store.garbage(Integer.MAX_VALUE).ids();

      pruner(store, timer, 1_000, _ -> true).compacted();

      await().until(() -> store.garbage(1).ids().length == 0);
      assertThat(Objects.requireNonNull(store.log.history()).rows(garbage))
          .hasSize(13)
          .doesNotContainNull();
    }
  }

  /**
   * A second pruning run would overlap with later compactions. It would then remove rows from the
   * index while they are still in the database.
   */
  @Test
  void clientRequestDuringPruningDoesNotStartSecondPruningRun() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      store.put("a", "1");
      store.put("a", "2");
      store.compact(3);
      AtomicInteger searches = new AtomicInteger();
      Semaphore waiting = new Semaphore(0);
      Predicate<byte[]> kept =
          _ -> {
            if (searches.incrementAndGet() == 1) {
              waiting.acquireUninterruptibly();
            }
            return true;
          };
      Pruner pruner = pruner(store, timer, 1, kept);
      Reply reply = new Reply();

      pruner.compacted();
      await().until(() -> searches.get() == 1);
      pruner.afterPruning(reply).onNext("compacted");
      waiting.release();

      await().until(() -> reply.completed);
      assertThat(searches).hasValue(1);
    }
  }

  @Test
  void pruningStartsOnlyOnceIfScheduledTwice() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      store.put("a", "1");
      store.put("a", "2");
      store.compact(3);
      AtomicInteger searches = new AtomicInteger();
      Pruner pruner = pruner(store, timer, 1, _ -> searches.incrementAndGet() > 0);
      Semaphore scheduled = new Semaphore(0);
      Reply reply = new Reply();

      timer.execute(scheduled::acquireUninterruptibly);
      pruner.compacted();
      pruner.afterPruning(reply).onNext("compacted");
      scheduled.release();

      await().until(() -> reply.completed);
      assertThat(searches).hasValue(1);
    }
  }

  @Test
  void delayedPruningStartsImmediatelyWhenClientWaits() throws Exception {
    try (SmallStore store = new SmallStore(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
      store.put("a", "1");
      store.put("a", "2");
      store.compact(3);
      Pruner pruner =
          pruner(store, timer, 1, awaited -> awaited ? Duration.ZERO : Duration.ofDays(1), null);
      Reply reply = new Reply();

      pruner.compacted();
      pruner.afterPruning(reply).onNext("compacted");

      await().until(() -> reply.completed);
      assertThat(store.log.rows(new long[] {RowId.of(2, 0)})).containsOnlyNulls();
    }
  }

  @Test
  void failureToReplyToOneClientDoesNotBlockOthers() throws Exception {
    try (SmallStore store = new SmallStore(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      store.put("a", "1");
      store.compact(2);
      Pruner pruner = pruner(store, timer, 1);
      Reply failing =
          new Reply() {
            @Override
            public void onNext(String response) {
              throw new IllegalStateException("the call is closed");
            }
          };
      Reply reply = new Reply();

      try (var _ = pruner.hold("test", Duration.ofHours(1))) {
        pruner.afterPruning(failing).onNext("compacted");
        pruner.afterPruning(reply).onNext("compacted");
      }

      await().until(() -> reply.completed);
    }
  }

  private static class Reply implements StreamObserver<String> {
    volatile boolean completed;

    @Override
    public void onNext(String response) {}

    @Override
    public void onError(Throwable t) {}

    @Override
    public void onCompleted() {
      completed = true;
    }
  }

  @Test
  void compactedRowsAreRetainedUntilPruningHoldIsReleased() throws Exception {
    try (SmallStore store = new SmallStore(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      Pruner pruner = pruner(store, timer, 100);
      store.put("a", "1");
      timer.setRemoveOnCancelPolicy(true);
      store.put("a", "2");
      long[] replaced = {RowId.of(2, 0)};

      try (var _ = pruner.hold("test", Duration.ofHours(1))) {
        pruner.hold("test", Duration.ofHours(1)).close();
        store.compact(3);
        pruner.compacted();
        Reply earlier = new Reply();
        pruner.afterPruning(earlier).onNext("compacted");
        await().until(() -> timer.getQueue().size() == 1 && timer.getActiveCount() == 0);
        assertThat(earlier.completed).isFalse();
        assertThat(store.log.rows(replaced).getFirst()).isNotNull();
      }

      await().until(() -> store.log.rows(replaced).getFirst() == null);
    }
  }
}
