package dev.rowan.store.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.CompactionResponse;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the hashes of recent compactions (M-5). Each test decides when the queued hashing tasks
 * run.
 */
class CompactionHashesTest {
  @TempDir Path directory;
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final AtomicInteger notifications = new AtomicInteger();
  private SmallStore store;
  private CompactionHashes hashes;

  @BeforeEach
  void open() throws LogException {
    store = new SmallStore(directory);
    StoreSize size = new StoreSize(store.log, null, Clock.SYSTEM);
    hashes =
        new CompactionHashes(
            store.log,
            store.view().compactRevision(),
            size,
            new LongTasks(tasks::add),
            notifications::incrementAndGet);
    store.listen((view, changes) -> {
      size.committed(changes);
      hashes.committed(view);
    });
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void putAndCompact() {
    store.put("a", "1");
    store.compact(store.view().revision());
  }

  private void runTasks() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  @Test
  void pruningIsBlockedUntilTheCompactionIsHashed() {
    store.put("a", "1");
    store.put("a", "2");
    store.compact(2);
    store.compact(3);

    assertThat(hashes.hashedTo()).isEqualTo(-1);
    assertThat(hashes.at(2)).isEmpty();
    runTasks();

    assertThat(hashes.hashedTo()).isEqualTo(3);
    assertThat(notifications).hasValue(2);
    assertThat(hashes.at(2).orElseThrow().compactRevision()).isEqualTo(-1);
    assertThat(hashes.at(3).orElseThrow().compactRevision()).isEqualTo(2);
  }

  /** Two compactions that are queued at the same time are still applied and hashed in order. */
  @Test
  void compactionsQueuedTogetherAreHashedSeparately() {
    store.put("a", "1");
    store.put("a", "2");
    CompletableFuture<CompactionResponse> second = new CompletableFuture<>();
    store.listen((view, changes) -> {
      hashes.committed(view);
      if (view.compactRevision() < 0) {
        var _ = store.submit(2);
        var _ = store.submit(3).thenAccept(second::complete);
      }
    });
    store.put("a", "3");

    SmallStore.await(second);
    runTasks();

    assertThat(hashes.at(2).orElseThrow().compactRevision()).isEqualTo(-1);
    assertThat(hashes.at(3).orElseThrow().compactRevision()).isEqualTo(2);
  }

  @Test
  void onlyTheLastTenHashesAreRetained() {
    for (int i = 0; i < 12; i++) {
      putAndCompact();
    }
    runTasks();

    assertThat(hashes.at(3)).isEmpty();
    for (long revision = 4; revision <= 13; revision++) {
      assertThat(hashes.at(revision).orElseThrow().compactRevision()).isEqualTo(revision - 1);
    }
  }

  /** Hashing a large store would take a long time and delay pruning. */
  @Test
  void largeStoreSkipsHashingAndAllowsImmediatePruning() {
    String value = "v".repeat(1 << 20);
    for (int i = 0; i < 65; i++) {
      store.put("key" + i, value);
    }

    putAndCompact();

    assertThat(hashes.hashedTo()).isEqualTo(store.view().compactRevision());
    assertThat(notifications).hasValue(1);
    assertThat(tasks).isEmpty();
  }

  /**
   * A hash at revision 0 could never be requested, because 0 in a request means the latest
   * revision.
   */
  @Test
  void compactionAtRevisionZeroIsNotHashed() {
    store.compact(0);
    runTasks();

    assertThat(hashes.at(0)).isEmpty();
    assertThat(hashes.hashedTo()).isZero();
  }
}
