package dev.rowan.store.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.commit.SmallStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which rows stay in memory. */
class ValueCacheTest {
  private static final int CACHE_BYTES = 64 << 10;

  /** With values of 1 KiB, these keys fill about half of the cache. */
  private static final int KEYS = 24;

  /** This many rows fit in the space reserved for recent rows, which is a quarter of the cache. */
  private static final int RECENT_ROWS = 12;

  private static final int UPDATES = 2_000;

  @TempDir Path directory;
  private RevisionLog log;
  private ValueCache values;
  private long revision = 1;

  @BeforeEach
  void open() throws Exception {
    log = Endpoint.parse("", directory).open(true);
    RevisionLog remote =
        InterceptedLog.of((method, arguments) ->
            method.getName().equals("local") ? false : method.invoke(log, arguments));
    values = new ValueCache(remote, CACHE_BYTES);
  }

  @AfterEach
  void close() {
    log.close();
  }

  /** Adds a put of the key to the cache, as a commit would, and returns the row's id. */
  private long put(int key, long previousId) {
    return put(key, previousId, 1024);
  }

  private long put(int key, long previousId, int valueBytes) {
    long id = RowId.of(++revision, 0);
    values.add(
        new Change(
            id,
            KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8("key" + key))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .setModRevision(revision)
                .setVersion(1)
                .build(),
            previousId));
    return id;
  }

  private void delete(int key, long previousId) {
    long id = RowId.of(++revision, 0);
    values.add(
        new Change(
            id,
            KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("key" + key)).build(),
            previousId));
  }

  @Test
  void updatesToOneKeyDoNotEvictOtherKeys() {
    List<Long> newest = new ArrayList<>();
    for (int key = 0; key < KEYS; key++) {
      newest.add(put(key, 0));
    }

    for (int i = 0; i < UPDATES; i++) {
      newest.set(0, put(0, newest.getFirst()));
    }

    assertThat(newest).allSatisfy(id -> assertThat(values.cached(id)).isNotNull());
    assertThat(values.misses()).isZero();
    assertThat(values.hits()).isEqualTo(KEYS);
    assertThat(values.bytes()).isLessThanOrEqualTo(CACHE_BYTES);
  }

  @Test
  void deletedKeysMakeRoomForNewOnes() {
    for (int i = 0; i < UPDATES; i++) {
      delete(i, put(i, 0));
    }
    List<Long> newest = new ArrayList<>();
    for (int key = 0; key < KEYS; key++) {
      newest.add(put(key, 0));
    }

    assertThat(newest).allSatisfy(id -> assertThat(values.cached(id)).isNotNull());
  }

  /** Watchers request previous values only after the whole batch has been published. */
  @Test
  void recentlySupersededRowsStayCached() {
    List<Long> rows = new ArrayList<>();
    for (int i = 0; i < UPDATES; i++) {
      rows.add(put(i % KEYS, i < KEYS ? 0 : rows.get(i - KEYS)));
    }
    List<Long> last = rows.subList(UPDATES - RECENT_ROWS, UPDATES);

    assertThat(last).allSatisfy(id -> assertThat(values.cached(id)).isNotNull());
    delete(0, rows.get(UPDATES - KEYS));
    assertThat(values.cached(rows.get(UPDATES - KEYS))).isNotNull();
  }

  /**
   * Recent writes are usually read first, so they must be cached even if the cache is too small for
   * the current values of all keys.
   */
  @Test
  void mostRecentlyWrittenRowsAreCached() {
    for (int i = 0; i < UPDATES; i++) {
      long id = put(i, 0);
      assertThat(values.cached(id)).isNotNull();
      assertThat(values.cached(id)).isNotNull();
    }
    List<Long> last = new ArrayList<>();
    for (int i = 0; i < RECENT_ROWS; i++) {
      last.add(put(UPDATES + i, 0));
    }

    assertThat(last).allSatisfy(id -> assertThat(values.cached(id)).isNotNull());
    assertThat(values.bytes()).isLessThanOrEqualTo(CACHE_BYTES);
  }

  @Test
  void rowsOfLocalFileAreCachedOnHeapOnlyAfterBeingRead() throws Exception {
    try (SmallStore store = new SmallStore(directory.resolve("store"))) {
      ValueCache cache = store.state.values();
      store.put("read", "1");
      store.put("unread", "2");
      long[] ids = store.visible();
      assertThat(cache.onHeap(ids[1])).isNull();
      assertThat(cache.cached(ids[1])).isNotNull();
      pushOutRecentRows(store);

      assertThat(cache.read(new long[] {ids[0]}, new KeyValue[1], Long.MAX_VALUE)).isTrue();
      pushOutRecentRows(store);

      assertThat(cache.onHeap(ids[0])).isNotNull();
      assertThat(cache.cached(ids[1])).isNull();
    }
  }

  /** Writes more data than fits into the store's whole cache. */
  private static void pushOutRecentRows(SmallStore store) {
    for (int i = 0; i < 20; i++) {
      store.put("written" + i, "x".repeat(64 << 10));
    }
  }

  @Test
  void nonBlockingLookupLimitsNumberOfBytesCopied() {
    values = new ValueCache(log, 16 << 20);
    long[] ids = {put(1, 0, 600 << 10), put(2, 0, 600 << 10)};

    assertThat(values.cached(ids)[0]).isNotNull();
    assertThat(values.cached(ids)[1]).isNull();
    assertThat(values.cached(ids[1])).isNotNull();
  }
}
