package dev.rowan.features.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.History;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.KeyFilter;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.Garbage;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.HistoryExclusions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Suite.Seeds
class HistoryStoreTest {
  static final HistoryConfig ALL =
      new HistoryConfig(Duration.ofDays(1), Long.MAX_VALUE, new HistoryExclusions(List.of()));

  private static final HistoryExclusions WITHOUT_EVENTS =
      new HistoryExclusions(List.of(bytes("/events/")));

  private static final long CACHE_BYTES = 1 << 20;

  @TempDir Path directory;

  static HistoryStore past(SmallStore store, HistoryConfig config) {
    return new HistoryStore(
        store.log,
        store.state.index(),
        store.state.values(),
        config,
        MemoryPool.ofProcess(),
        Clock.SYSTEM);
  }

  private static Moment revision(long revision) {
    return Moment.newBuilder().setRevision(revision).build();
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static HistoryRangeRequest.Builder only(String key) {
    return HistoryRangeRequest.newBuilder().setKey(bytes(key));
  }

  static HistoryRangeRequest.Builder everything() {
    return HistoryRangeRequest.newBuilder().setKey(bytes("\0")).setRangeEnd(bytes("\0"));
  }

  @Test
  void historyRetainsAllVersionsOfDeletedAndRecreatedKey() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory)) {
      HistoryModel model = new HistoryModel(store);
      model.put("a", "1");
      model.delete("a");
      model.put("a", "2");
      model.delete("a");
      model.put("b", "");
      model.put("a", "3");
      store.compact(store.view().revision());
      store.prune(Integer.MAX_VALUE);
      HistoryStore past = past(store, ALL);

      for (long revision = 1; revision <= store.view().revision(); revision++) {
        assertThat(HistoryModel.read(past, revision, 10)).isEqualTo(model.at(revision));
      }
      assertThat(HistoryModel.readSince(past, 1, 10)).isEqualTo(model.since(1)).hasSize(6);
    }
  }

  /**
   * Reads at random revisions with random page sizes, while rows move into the history a few at a
   * time.
   */
  @Test
  void readsStayCorrectWhileRowsMoveIntoHistory() throws Exception {
    long seed = Seed.get();
    Random random = new Random(seed);
    try (SmallStore store = SmallStore.withHistory(directory)) {
      HistoryModel model = new HistoryModel(store);
      for (int i = 0; i < 600; i++) {
        change(model, random);
      }
      long newest = store.view().revision(); // Deleting a missing key doesn't create a revision.
      HistoryStore past = past(store, ALL);
      AtomicBoolean ended = new AtomicBoolean();
      CompletableFuture<Void> moving =
          CompletableFuture.runAsync(() -> {
            moveAll(store, random);
            ended.set(true);
          });
      do {
        long revision = 1 + random.nextLong(newest);
        int rows = 1 + random.nextInt(30);
        assertThat(HistoryModel.read(past, revision, rows))
            .as("revision %s, seed %s", revision, seed)
            .isEqualTo(model.at(revision));
        assertThat(HistoryModel.readSince(past, revision, rows))
            .as("since revision %s, seed %s", revision, seed)
            .isEqualTo(model.since(revision));
      } while (!ended.get());
      moving.join();
    }
  }

  private static void change(HistoryModel model, Random random) {
    String key = "k" + random.nextInt(40);
    if (random.nextInt(4) == 0) {
      model.delete(key);
    } else {
      model.put(key, "" + random.nextInt(1000));
    }
  }

  /**
   * Compacts in steps, and moves each compaction's garbage into the history a few rows at a time.
   */
  private static void moveAll(SmallStore store, Random random) {
    long newest = store.view().revision();
    for (long revision = 20; revision < newest; revision += 20) {
      store.compact(revision);
      Garbage garbage = store.garbage(Integer.MAX_VALUE);
      int from = 0;
      while (from < garbage.units()) {
        int to = Math.min(garbage.units(), from + 1 + random.nextInt(5));
        store.prune(garbage, from, to, revision);
        from = to;
      }
    }
  }

  @Test
  void readBeforeStartOfHistoryFailsAndReportsOldestRevision() throws Exception {
    try (SmallStore store = new SmallStore(directory)) {
      store.put("a", "1");
      store.put("a", "2");
      store.put("a", "3");
      store.compact(4);
      store.prune(10);
      HistoryStore past =
          new HistoryStore(
              store.log,
              store.state.index(),
              store.state.values(),
              null,
              MemoryPool.ofProcess(),
              Clock.SYSTEM);

      assertThat(HistoryModel.read(past, 4, 10)).containsExactly("a=3");
      assertThatThrownBy(() -> past.range(everything().setAt(revision(3)).build()))
          .hasMessageContaining("revision 3 is before the start of the history")
          .hasMessageContaining("complete from revision 4 on")
          .hasMessageContaining("--history-retention");
      assertThatThrownBy(() -> past.range(everything().setAt(revision(5)).build()))
          .hasMessageContaining("future revision");
      assertThat(HistoryModel.readSince(past, 4, 10)).isEmpty();
    }
  }

  @Test
  void excludedKeysAreOmittedAtCompactedRevisions() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory, WITHOUT_EVENTS.excluded())) {
      store.put("/events/a", "1");
      store.put("/pods/a", "1");
      store.put("/pods/a", "2");
      store.compact(4);
      HistoryStore past = past(store, ALL);

      assertThat(HistoryModel.read(past, 3, 10)).containsExactly("/pods/a=1");
      assertThat(HistoryModel.read(past, 4, 10)).containsExactly("/events/a=1", "/pods/a=2");
      assertThatThrownBy(() -> past.range(only("/events/a").setAt(revision(3)).build()))
          .hasMessageContaining("--history-exclude");
    }
  }

  @Test
  void changesToExcludedKeysAreOmittedOncePruned() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory, WITHOUT_EVENTS.excluded())) {
      store.put("/events/a", "1");
      store.put("/events/a", "2");
      store.put("/pods/a", "1");
      store.delete("/pods/a");
      store.compact(5);
      HistoryModel.prune(store, WITHOUT_EVENTS);
      HistoryStore past =
          new HistoryStore(
              store.log,
              store.state.index(),
              new ValueCache(store.log, CACHE_BYTES),
              ALL,
              MemoryPool.ofProcess(),
              Clock.SYSTEM);

      assertThat(HistoryModel.readSince(past, 1, 10))
          .containsExactly("5 -/pods/a=1", "4 /pods/a=1", "3 /events/a=2");
    }
  }

  /** Simulates another instance pruning rows that this instance's index still lists. */
  @Test
  void prunedChangesAreOmittedWhenHistoryIsDisabled() throws Exception {
    try (SmallStore store = new SmallStore(directory)) {
      store.put("a", "1");
      store.put("a", "2");
      store.put("a", "3");
      store.compact(4);
      HistoryModel.prune(store, new HistoryExclusions(List.of()));
      HistoryStore past =
          new HistoryStore(
              store.log,
              store.state.index(),
              new ValueCache(store.log, CACHE_BYTES),
              null,
              MemoryPool.ofProcess(),
              Clock.SYSTEM);

      assertThat(HistoryModel.readSince(past, 0, 10)).containsExactly("4 a=3");
      assertThatThrownBy(() -> past.range(only("a").setAt(revision(3)).build()))
          .hasMessageContaining("revision 3 is before the start of the history");
    }
  }

  /** The read is rejected even if the reader wasn't configured with the excluded prefixes. */
  @Test
  void readOfExcludedKeyAtCompactedRevisionIsRejected() throws Exception {
    String tooLong = "k".repeat(History.KEY_BYTES_MAX + 1);
    try (SmallStore store = SmallStore.withHistory(directory, WITHOUT_EVENTS.excluded())) {
      store.put("/events/a", "1");
      store.put(tooLong, "1");
      store.put("/events/a", "2");
      store.put(tooLong, "2");
      store.compact(5);
      HistoryModel.prune(store, WITHOUT_EVENTS);
      HistoryStore past = HistoryStore.of(store.log);

      for (String key : List.of("/events/a", "/events/b", tooLong, tooLong + "b")) {
        assertThatThrownBy(() -> past.range(only(key).setAt(revision(3)).build()))
            .hasMessageContaining("the history of these keys is not kept");
      }
      assertThat(past.range(only("/events").setAt(revision(3)).build()).getRowsCount()).isZero();
    }
  }

  @Test
  void keyIsReadableAtItsModRevisionEvenAfterCompaction() throws Exception {
    try (SmallStore store = new SmallStore(directory)) {
      store.put("a", "1");
      store.put("b", "1");
      store.put("b", "2");
      store.compact(4);
      store.prune(10);
      HistoryStore past =
          new HistoryStore(
              store.log,
              store.state.index(),
              store.state.values(),
              null,
              MemoryPool.ofProcess(),
              Clock.SYSTEM);

      assertThat(past.range(only("a").setAt(revision(2)).build()).getRowsCount()).isEqualTo(1);
      assertThatThrownBy(() -> past.range(only("b").setAt(revision(3)).build()))
          .hasMessageContaining("revision 3 is before the start of the history");
      assertThatThrownBy(() -> past.range(everything().setAt(revision(2)).build()))
          .hasMessageContaining("revision 2 is before the start of the history");
    }
  }

  @Test
  void continuationKeyOutsideRangeIsRejected() throws Exception {
    try (SmallStore store = new SmallStore(directory)) {
      store.put("a", "1");
      store.put("b", "1");
      HistoryStore past = past(store, ALL);

      assertThatThrownBy(() ->
              past.changes(
                  HistoryChangesRequest.newBuilder()
                      .setKey(bytes("a"))
                      .setBeforeRevision(3)
                      .setBeforeKey(bytes("b"))
                      .build()))
          .hasMessageContaining("before_key is outside of the range");
    }
  }

  @Test
  void namespaceFilterSelectsOnlyKeysOfThatNamespace() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory)) {
      store.put("/registry/pods/shop/a", "1");
      store.put("/registry/pods/other/a", "1");
      store.put("/registry/secrets/shop/a", "1");
      store.delete("/registry/pods/shop/a");
      store.delete("/registry/pods/other/a");
      store.compact(6);
      store.prune(10);
      KeyFilter shop = KeyFilter.newBuilder().setNamespace("shop").build();
      HistoryStore past = past(store, ALL);

      assertThat(past.range(everything().setFilter(shop).setAt(revision(4)).build()).getRowsList())
          .extracting(row -> row.getKv().getKey().toStringUtf8())
          .containsExactly("/registry/pods/shop/a", "/registry/secrets/shop/a");
      assertThat(
              past.changes(
                      HistoryChangesRequest.newBuilder()
                          .setKey(bytes("/"))
                          .setRangeEnd(bytes("0"))
                          .setFilter(shop)
                          .setDeletionsOnly(true)
                          .build())
                  .getRowsList())
          .extracting(row -> row.getKv().getModRevision())
          .containsExactly(5L);
    }
  }
}
