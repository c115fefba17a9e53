package dev.rowan.store.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.harness.Suite;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PruningRepairTest {
  @TempDir Path directory;
  private final AtomicInteger serverChanges = new AtomicInteger();
  private final AtomicBoolean losesPruning = new AtomicBoolean(true);

  /**
   * Returns a store whose database again contains rows that were already pruned. Revisions 2 to 6
   * are: put a, put a, put b, delete b, put c.
   */
  private SmallStore storeWithLostPruning() throws LogException {
    RevisionLog file = Endpoint.parse("", directory).open(true);
    var store =
        new SmallStore(
            InterceptedLog.of((method, arguments) ->
                method.getName().equals("prune") && losesPruning.get()
                    ? null
                    : method.invoke(file, arguments)));
    store.put("a", "1");
    store.put("a", "2");
    store.put("b", "1");
    store.delete("b");
    store.put("c", "1");
    store.compact(6);
    store.prune(100);
    losesPruning.set(false);
    return store;
  }

  /** Returns a {@code PruningRepair} whose steps block until {@code released} completes. */
  private PruningRepair repair(SmallStore store, CompletableFuture<Boolean> released) {
    Host host = SmallStore.host();
    return new PruningRepair(
        store.log,
        store.state,
        store.removal,
        serverChanges::get,
        step -> {
          var _ = released.join();
          return SmallStore.await(store.sequencer.runBetweenBatches(step));
        },
        host);
  }

  @Test
  @Suite.Ci
  void historyReadIsRefusedUntilPruningIsRedoneAfterFailover() throws LogException {
    try (SmallStore store = storeWithLostPruning()) {
      var released = new CompletableFuture<Boolean>();
      PruningRepair repair = repair(store, released);
      serverChanges.incrementAndGet();

      assertThatThrownBy(repair::await).hasMessageContaining("after a failover");

      released.complete(true);
      await().untilAsserted(() -> assertThatCode(repair::await).doesNotThrowAnyException());
    }
  }

  @Test
  void endRevisionOfUnprunedRowIsRevisionThatSupersededIt() throws LogException {
    try (SmallStore store = storeWithLostPruning()) {
      var rows = new UnindexedRows(store.view(), _ -> true);

      var _ = store.log.load(rows);

      assertThat(rows.ids(0, rows.size()))
          .containsExactly(RowId.of(2, 0), RowId.of(4, 0), RowId.of(5, 0));
      assertThat(rows.ends(0, rows.size())).containsExactly(3, 5, 5);
    }
  }

  @Test
  void pruningLostInFailoverIsRedoneWhenHistoryIsRead() throws LogException {
    try (SmallStore store = storeWithLostPruning()) {
      PruningRepair repair = repair(store, CompletableFuture.completedFuture(true));
      serverChanges.incrementAndGet();

      await().untilAsserted(() -> assertThatCode(repair::await).doesNotThrowAnyException());

      long[] ids = LongStream.rangeClosed(2, 6).map(each -> RowId.of(each, 0)).toArray();
      assertThat(store.log.rows(ids))
          .map(Objects::nonNull)
          .containsExactly(false, true, false, false, true);
    }
  }
}
