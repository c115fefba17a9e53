package dev.rowan.dialects;

import static dev.rowan.dialects.ScanContract.defragment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.History.Gap.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Contract tests for every log that retains a history. */
public interface HistoryContract extends LogFixture {
  ByteString FIRST = ByteString.EMPTY;
  History.Keys ALL = range(FIRST, null);

  static ByteString bytes(String key) {
    return ByteString.copyFromUtf8(key);
  }

  static History.Keys range(ByteString from, @Nullable ByteString to) {
    return new History.Keys(from, to, ByteString.EMPTY);
  }

  private static List<LogRow> sample(Batches from) {
    return List.of(
        from.put("a", "a2"),
        from.put("b", "b3"),
        from.put("a", "a4"),
        from.put("c", "c5"),
        from.delete("b"),
        from.put("a", ""),
        from.put("a", "a8"));
  }

  /**
   * Appends changes to three keys and compacts them. Key "b" is deleted, and "c" has only one row.
   */
  private void appendAll() throws LogException {
    List<LogRow> rows = sample(batches());
    log().append(batches().next(rows));
    log().append(batches().compact(8));
  }

  /** Moves the rows compacted at revision 8 into the history. */
  private History moveAll() throws LogException {
    appendAll();
    History history = log().keepHistory(List.of());
    history.move(ids(2, 3, 4, 6, 7), new long[] {4, 6, 7, 6, 8});
    return history;
  }

  private long[] ids(int... revisions) {
    return Arrays.stream(revisions).mapToLong(revision -> row(revision).id()).toArray();
  }

  private LogRow row(int revision) {
    return sample(new Batches(new Head(1, 1, -1, 0, 1))).get(revision - 2);
  }

  private BareRow bare(int revision) {
    return BareRow.of(row(revision));
  }

  static List<BareRow> bare(List<LogRow> rows) {
    return rows.stream().map(BareRow::of).toList();
  }

  static List<BareRow> changes(History history) throws LogException {
    return history.changes(0, Long.MAX_VALUE, ALL, false, 100).rows();
  }

  @Test
  default void moveTransfersRowsFromLogToHistory() throws LogException {
    History history = moveAll();

    long[] all = ids(2, 3, 4, 5, 6, 7, 8);
    assertThat(log().rows(all)).containsExactly(null, null, null, row(5), null, null, row(8));
    assertThat(log().bareRows(all)).containsExactly(null, null, null, bare(5), null, null, bare(8));
    assertThat(history.rows(all))
        .containsExactly(row(2), row(3), row(4), null, row(6), row(7), null);
    assertThat(history.bareRows(all))
        .containsExactly(bare(2), bare(3), bare(4), null, bare(6), bare(7), null);
    assertThat(LoadedLog.from(log()).rows()).hasSize(2);
  }

  @Test
  default void rowIsVisibleFromItsRevisionUntilItsEndRevision() throws LogException {
    History history = moveAll();

    assertThat(history.at(1, ALL, 10).rows()).isEmpty();
    assertThat(history.at(2, ALL, 10).rows()).containsExactly(bare(2));
    assertThat(history.at(3, ALL, 10).rows()).containsExactly(bare(2), bare(3));
    assertThat(history.at(5, ALL, 10).rows()).containsExactly(bare(4), bare(3));
    assertThat(history.at(5, ALL, 1).rows()).containsExactly(bare(4));
    assertThat(history.at(6, ALL, 10).rows()).containsExactly(bare(4));
    assertThat(history.at(7, ALL, 10).rows()).containsExactly(bare(7));
    assertThat(history.at(8, ALL, 10).rows()).isEmpty();
  }

  @Test
  default void changesInIdRangeAreReturnedNewestFirst() throws LogException {
    History history = moveAll();

    assertThat(changes(history)).containsExactly(bare(7), bare(6), bare(4), bare(3), bare(2));
    assertThat(history.changes(0, Long.MAX_VALUE, ALL, false, 2).rows())
        .containsExactly(bare(7), bare(6));
    assertThat(history.changes(0, row(6).id(), ALL, false, 2).rows())
        .containsExactly(bare(4), bare(3));
    assertThat(history.changes(row(3).id(), row(7).id(), ALL, false, 10).rows())
        .containsExactly(bare(6), bare(4));
    assertThat(history.changes(row(7).id(), Long.MAX_VALUE, ALL, false, 10).rows()).isEmpty();
    assertThat(history.changes(0, Long.MAX_VALUE, ALL, true, 10).rows()).containsExactly(bare(6));
  }

  @Test
  default void keyRangeIncludesStartAndExcludesEnd() throws LogException {
    History history = moveAll();

    assertThat(history.at(5, range(bytes("b"), null), 10).rows()).containsExactly(bare(3));
    assertThat(history.at(5, range(bytes("a"), bytes("b")), 10).rows()).containsExactly(bare(4));
    assertThat(history.at(5, range(bytes("a\0"), bytes("b")), 10).rows()).isEmpty();
    assertThat(history.at(5, range(bytes("b"), bytes("a")), 10).rows()).isEmpty();
    assertThat(
            history.changes(0, Long.MAX_VALUE, range(bytes("b"), bytes("b\0")), false, 10).rows())
        .containsExactly(bare(6), bare(3));
    assertThat(history.changes(0, Long.MAX_VALUE, range(bytes("b\0"), null), false, 10).rows())
        .isEmpty();
  }

  @Test
  default void previousRowIsFoundForEachChange() throws LogException {
    History history = moveAll();
    List<ByteString> keys = List.of(bytes("b"), bytes("a"), bytes("a"), bytes("a"), bytes("c"));

    assertThat(history.before(keys, ids(6, 8, 4, 2, 5)))
        .containsExactly(bare(3), bare(7), bare(2), null, null);
    assertThat(history.before(List.of(), new long[0])).isEmpty();
  }

  @Test
  default void rowsWithoutEndRevisionAreNotRetained() throws LogException {
    appendAll();
    History history = log().keepHistory(List.of());

    history.move(ids(2, 3, 4), new long[] {0, 6, 0});

    assertThat(changes(history)).containsExactly(bare(3));
    assertThat(log().rows(ids(2, 3, 4))).containsExactly(null, null, null);
    assertThat(history.state()).isEqualTo(new History.State(1, 3, List.of()));
    assertThatThrownBy(() -> history.move(new long[1001], new long[1001]))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  default void movingAlreadyMovedRowsHasNoEffect() throws LogException {
    History history = moveAll();

    history.move(ids(2, 3), new long[] {4, 6});

    assertThat(changes(history)).hasSize(5);
    assertThat(history.state()).isEqualTo(new History.State(1, 11, List.of()));
  }

  @Test
  default void rowMissingFromLogAndHistoryLeavesGapInHistory() throws LogException {
    appendAll();
    History history = log().keepHistory(List.of());
    long[] ids = {row(2).id(), row(3).id(), row(3).id() + 1, row(4).id()};

    assertThat(history.move(ids, new long[] {0, 6, 5, 7})).isEqualTo(4);

    assertThat(changes(history)).containsExactly(bare(4), bare(3));
    assertThat(history.state().completeFrom()).isEqualTo(5);
  }

  @Test
  default void rowsExpireInOrderOfEndRevision() throws LogException {
    History history = moveAll();

    assertThat(history.expire(3, 10)).isZero();
    assertThat(history.expire(7, 1)).isEqualTo(1);
    assertThat(changes(history)).containsExactly(bare(7), bare(6), bare(4), bare(3));
    assertThat(history.state()).isEqualTo(new History.State(4, 8, List.of()));
    assertThat(history.expire(7, 10)).isEqualTo(3);
    assertThat(history.expire(7, 10)).isZero();

    assertThat(changes(history)).containsExactly(bare(7));
    assertThat(history.state()).isEqualTo(new History.State(7, 1, List.of()));
    assertThat(history.rows(ids(2, 7))).containsExactly(null, row(7));
  }

  @Test
  default void olderRowsMovedBetweenExpiryStepsAlsoExpire() throws LogException {
    appendAll();
    History history = log().keepHistory(List.of());
    history.move(ids(3, 6, 7), new long[] {6, 6, 8});
    assertThat(history.expire(8, 2)).isEqualTo(2);

    history.move(ids(2, 4), new long[] {4, 7});
    while (history.expire(8, 10) > 0) {}

    assertThat(changes(history)).isEmpty();
    assertThat(history.state()).isEqualTo(new History.State(8, 0, List.of()));
  }

  @Test
  default void pruningWithoutRetentionLeavesGapInHistory() throws LogException {
    appendAll();
    log().prune(ids(4));
    History history = log().keepHistory(List.of());
    assertThat(history.state().completeFrom()).isEqualTo(8);
    log().append(batches().next(batches().put("a", "9")));
    log().append(batches().compact(9));
    history.move(ids(8), new long[] {9});
    assertThat(log().keepHistory(List.of()).state().completeFrom()).isEqualTo(8);

    log().prune(ids(2)); // This row is older than the moved rows.

    assertThat(history.state().completeFrom()).isEqualTo(9);
  }

  @Test
  default void removedExclusionLeavesAGapForItsPrefixAlone() throws LogException {
    appendAll();
    List<ByteString> some = List.of(bytes("a"), bytes("bc"));
    List<ByteString> more = List.of(bytes("b"), bytes("a"), bytes("ö"));
    log().keepHistory(some).move(ids(2, 3), new long[] {0, 6});

    assertThat(log().keepHistory(some).state()).isEqualTo(new History.State(1, 3, some));
    assertThat(log().keepHistory(more).state()).isEqualTo(new History.State(1, 3, more));
    List<History.Gap> gaps =
        List.of(
            new History.Gap(Kind.OMITTED, bytes("b"), 8),
            new History.Gap(Kind.OMITTED, bytes("ö"), 8));
    assertThat(log().keepHistory(some).state()).isEqualTo(new History.State(1, 3, some, gaps));
  }

  @Test
  default void oldestRowsOfOnePrefixAreDeletedAndLeaveAGap() throws LogException {
    History history = moveAll();
    History.Keys keys = History.Keys.under(bytes("a"));
    History.Gap gap = new History.Gap(Kind.SHORTENED, bytes("a"), 7);
    assertThat(history.firstKey(FIRST)).isEqualTo(bytes("a"));
    assertThat(history.firstKey(bytes("aa"))).isEqualTo(bytes("b"));
    assertThat(history.firstKey(bytes("c"))).isNull();
    assertThat(history.bytes(keys)).isEqualTo(7);
    assertThat(history.oldest(keys, 5).ids()).containsExactly(ids(4, 7));
    assertThat(history.within(gap).ids()).containsExactlyInAnyOrder(ids(2, 4));

    history.delete(gap, ids(2, 4));

    assertThat(changes(history)).containsExactly(bare(7), bare(6), bare(3));
    assertThat(history.state()).isEqualTo(new History.State(1, 5, List.of(), List.of(gap)));
  }

  /**
   * An instance that retains no history may prune rows a minute after another instance has moved
   * them into the history.
   */
  @Test
  default void pruningAlreadyMovedRowsLeavesNoGap() throws LogException {
    History history = moveAll();
    History.State before = history.state();

    log().prune(ids(2, 3, 4));
    log().prune(new long[0]);

    assertThat(history.state()).isEqualTo(before);
  }

  /** Without a size limit, one expiry step could take longer than the request timeout. */
  @Test
  default void expiryStepStopsEarlyOnLargeRows() throws LogException {
    ByteString value = ByteString.copyFrom(new byte[3 << 19]);
    List<LogRow> large =
        IntStream.range(0, 8).mapToObj(i -> batches().put(bytes("big" + i), value)).toList();
    History history = move(large, 20);

    assertThat(history.expire(20, 100)).isEqualTo(6);
    assertThat(history.expire(20, 100)).isEqualTo(2);
    assertThat(history.expire(20, 100)).isZero();

    assertThat(history.state()).isEqualTo(new History.State(20, 0, List.of()));
  }

  /**
   * A move to the history must stay small, because it blocks writes and could time out on a
   * database server.
   */
  @Test
  default void movingRowsToHistoryStopsEarlyIfTheyAreLarge() throws LogException {
    ByteString value = ByteString.copyFrom(new byte[3 << 19]);
    List<LogRow> all = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      all.add(batches().put("small" + i, "1"));
    }
    for (int i = 0; i < 8; i++) {
      all.add(batches().put(bytes("large" + i), value));
    }
    log().append(batches().next(all));
    History history = log().keepHistory(List.of());
    long[] ids = all.stream().mapToLong(LogRow::id).toArray();
    long[] ends = Arrays.stream(ids).map(_ -> 900).toArray();
    ends[1] = 0;

    assertThat(history.move(ids, ends)).isEqualTo(206);

    assertThat(LoadedLog.from(log()).rows()).hasSize(2);
    assertThat(history.rows(new long[] {ids[205], ids[206]})).containsExactly(all.get(205), null);
  }

  @Test
  default void binaryKeysAreReturnedInUnsignedByteOrder() throws LogException {
    List<LogRow> rows = new ArrayList<>();
    for (int i = 0; i < 256; i++) {
      ByteString key = ByteString.copyFrom(new byte[] {(byte) i, (byte) (i * 7)});
      rows.add(batches().put(key, key));
    }
    History history = move(rows, 900);

    assertThat(history.at(899, ALL, 1000).rows()).isEqualTo(bare(rows));
    ByteString middle = ByteString.copyFrom(new byte[] {(byte) 0x80});
    assertThat(history.at(899, range(middle, null), 1000).rows())
        .isEqualTo(bare(rows.subList(128, 256)));
    assertThat(history.at(899, range(FIRST, middle), 1000).rows())
        .isEqualTo(bare(rows.subList(0, 128)));
  }

  @Test
  default void keyTooLongToIndexIsNotRetained() throws LogException {
    ByteString longest = ByteString.copyFrom(new byte[History.KEY_BYTES_MAX]);
    LogRow kept = batches().put(longest, bytes("v"));
    LogRow dropped = batches().put(longest.concat(bytes("k")), bytes("v"));

    History history = move(List.of(kept, dropped), 9);

    assertThat(changes(history)).containsExactly(BareRow.of(kept));
    assertThat(LoadedLog.from(log()).rows()).isEmpty();
    assertThat(history.state().bytes()).isEqualTo(History.KEY_BYTES_MAX + 1);
  }

  @Test
  default void largeValuesAreRetainedIntact() throws LogException {
    byte[] value = new byte[3 << 19];
    Arrays.fill(value, (byte) 7);
    LogRow row = batches().put(bytes("big"), ByteString.copyFrom(value));

    History history = move(List.of(row), 9);

    assertThat(history.rows(new long[] {row.id()})).containsExactly(row);
    assertThat(changes(history)).containsExactly(BareRow.of(row));
  }

  @Test
  default void historyIsCreatedWhenEnabledAndSurvivesReopen() throws LogException {
    appendAll();
    assertThat(log().history()).isNull();
    reopen();
    assertThat(log().history()).isNull();

    History history = log().keepHistory(List.of());
    history.move(ids(2), new long[] {4});
    History.State state = history.state();
    reopen();

    History found = Objects.requireNonNull(log().history());
    assertThat(changes(found)).containsExactly(bare(2));
    assertThat(found.state()).isEqualTo(state);
    assertThat(log().keepHistory(List.of()).state()).isEqualTo(state);
    assertThat(log().head()).isEqualTo(batches().head());
    log().append(batches().next(batches().put("a", "9")));
    assertThat(log().head()).isEqualTo(batches().head());
  }

  @Test
  default void reportedSizeExcludesHistory() throws LogException {
    byte[] random = new byte[4096]; // Use random bytes, because some servers compress values.
    new SplittableRandom(1).nextBytes(random);
    ByteString value = ByteString.copyFrom(random);
    List<LogRow> rows =
        IntStream.range(0, 2_000).mapToObj(i -> batches().put(bytes("k" + i), value)).toList();
    log().append(batches().next(rows));
    defragment(log());
    awaitInUse(size -> size > 7_000_000);

    History history = log().keepHistory(List.of());
    for (int from = 0; from < rows.size(); from += 1000) {
      long[] ids = rows.subList(from, from + 1000).stream().mapToLong(LogRow::id).toArray();
      history.move(ids, Arrays.stream(ids).map(_ -> 5_000).toArray());
    }
    defragment(log());

    awaitInUse(size -> size < 1_000_000);
    while (history.expire(5_000, 1_000) > 0) {}
    awaitInUse(size -> size < 1_000_000);
    assertThat(log().size().bytesInUse()).isPositive();
  }
}
