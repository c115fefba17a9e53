package dev.rowan.features.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.KeyFilter;
import dev.rowan.store.commit.SmallStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests searches in which only a few keys match, and there are more rows than one history query can
 * scan.
 */
class SearchTest {
  private static final int KEYS = 2 * History.SEARCH_ROWS_MAX + 500;
  private static final RequestedKeys SHOP =
      RequestedKeys.filtered(KeyRange.all(), KeyFilter.newBuilder().setNamespace("shop").build());

  /**
   * Every key is created, and most are then updated. Every second key in the namespace "shop" is
   * left unchanged.
   */
  private static final List<LogRow> rows = new ArrayList<>();

  @TempDir static Path directory;
  private static SmallStore store;
  private static HistoryRows pastRows;

  @BeforeAll
  static void moveReplacedRows() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory).open(true)) {
      Batches batches = new Batches(log.head());
      for (int i = 0; i < 2 * KEYS; i++) {
        if (i < KEYS || i % KEYS % 6_000 != 0) {
          rows.add(batches.put(key(i % KEYS), "v"));
        }
      }
      log.append(batches.next(rows));
    }
    store = SmallStore.withHistory(directory);
    store.compact(store.view().revision());
    while (store.garbage(1).ids().length > 0) {
      store.prune(LogMaintenance.PRUNE_ROWS_MAX);
    }
    pastRows = new HistoryRows(store.log, store.state.values());
  }

  /**
   * Some keys are in the namespace "shopping". The database query for "shop" matches them too, so
   * the filter must exclude them.
   */
  private static String key(int number) {
    String namespace = number % 3_000 == 0 ? "shop" : number % 100 == 1 ? "shopping" : "other";
    return String.format(Locale.ROOT, "/registry/kind%05d/%s/web", number, namespace);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static List<Long> shopRowIds(List<LogRow> some) {
    return some.stream()
        .filter(row -> row.key().toStringUtf8().contains("/shop/"))
        .map(LogRow::id)
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"4,-1", "4,60", "100,-1", "100,60"})
  void paginationReturnsEachChangeExactlyOnce(int rowsMax, int seconds) throws Exception {
    ChangeReader reader = new ChangeReader(store.log, pastRows);
    List<Long> found = new ArrayList<>();

    for (long before = Long.MAX_VALUE; before > 0; ) {
      ChangeReader.Query query = new ChangeReader.Query(SHOP, 0, before, false);
      HistoryPage page = reader.read(store.view(), query, rowsMax, Duration.ofSeconds(seconds));
      page.rows().forEach(row -> found.add(row.id()));
      before = page.last() == null ? 0 : page.last().id();
    }

    assertThat(found).isEqualTo(shopRowIds(rows).reversed()).hasSize(21);
  }

  /** A search that times out returns only a revision from which to continue, without a key. */
  @Test
  void searchCanBeResumedFromRevisionWithoutKey() throws Exception {
    HistoryChangesRequest request =
        HistoryChangesRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("/"))
            .setRangeEnd(ByteString.copyFromUtf8("0"))
            .setBeforeRevision(rows.get(2).revision())
            .build();

    assertThat(HistoryStoreTest.past(store, HistoryStoreTest.ALL).changes(request).getRowsList())
        .extracting(row -> row.getKv().getKey())
        .containsExactly(rows.get(1).key(), rows.get(0).key());
  }

  @ParameterizedTest
  @CsvSource({"4,-1", "4,60", "100,-1", "100,60"})
  void paginationReturnsEachKeyExactlyOnce(int rowsMax, int seconds) throws Exception {
    StateReader reader = new StateReader(store.log, pastRows);
    long created = rows.get(KEYS - 1).revision();
    List<Long> found = new ArrayList<>();

    for (RequestedKeys left = SHOP; left != null; ) {
      HistoryPage page =
          reader.read(store.view(), created, left, rowsMax, Duration.ofSeconds(seconds));
      page.rows().forEach(row -> found.add(row.id()));
      left = page.last() == null ? null : left.startingAt(page.last().nextKey());
    }

    assertThat(found).isEqualTo(shopRowIds(rows.subList(0, KEYS))).hasSize(14);
  }
}
