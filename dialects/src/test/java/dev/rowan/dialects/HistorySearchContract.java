package dev.rowan.dialects;

import static dev.rowan.dialects.HistoryContract.bare;
import static dev.rowan.dialects.HistoryContract.bytes;
import static dev.rowan.dialects.HistoryContract.changes;
import static dev.rowan.dialects.HistoryContract.range;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.History.Cursor;
import dev.rowan.dialects.History.Keys;
import dev.rowan.dialects.History.Page;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Contract tests for searching the history by key. */
public interface HistorySearchContract extends LogFixture {
  long NEWEST = Long.MAX_VALUE;

  private static Keys containing(ByteString part) {
    return new Keys(ByteString.EMPTY, null, part);
  }

  private static Cursor position(LogRow row) {
    return new Cursor(row.id(), row.key());
  }

  @Test
  default void substringSearchMatchesExactBytes() throws LogException {
    ByteString odd = ByteString.copyFrom(new byte[] {0, (byte) 0xff, '%'});
    List<LogRow> rows =
        List.of(
            batches().put(bytes("a").concat(odd).concat(bytes("web")), bytes("v")),
            batches().put("b/WEB", "v"),
            batches().put("web", "v"));
    History history = move(rows, 9);

    assertThat(history.at(8, containing(bytes("web")), 10))
        .isEqualTo(new Page(bare(List.of(rows.get(0), rows.get(2))), null));
    assertThat(history.changes(0, NEWEST, containing(odd), false, 10))
        .isEqualTo(new Page(bare(rows.subList(0, 1)), null));
    assertThat(history.changes(0, NEWEST, containing(bytes("web")), false, 1))
        .isEqualTo(new Page(bare(rows.subList(2, 3)), position(rows.get(2))));
    assertThat(history.changes(0, NEWEST, containing(bytes("web")), true, 10))
        .isEqualTo(Page.EMPTY);
  }

  /** The search uses a different scan order once the history has 10,000 rows or more. */
  @Test
  default void changesAreFoundInLargeHistory() throws LogException {
    List<LogRow> rows =
        IntStream.range(0, 11_000).mapToObj(i -> batches().put("key" + i % 1000, "v")).toList();
    History history = move(rows, 20_000);
    Keys some = range(bytes("key10"), bytes("key2"));

    assertThat(changes(history)).isEqualTo(bare(rows.reversed().subList(0, 100)));
    assertThat(history.changes(0, rows.get(20).id(), some, false, 1000).rows())
        .isEqualTo(bare(rows.subList(10, 20).reversed()));
  }

  /**
   * The returned position must not reveal a key outside the range, because the caller may not have
   * permission to read that key.
   */
  @Test
  default void searchStopsAtRowLimitAndReturnsResumePosition() throws LogException {
    int most = History.SEARCH_ROWS_MAX;
    List<LogRow> rows = new ArrayList<>();
    for (int i = 0; i < most + 2; i++) {
      String key = String.format(Locale.ROOT, "k%05d.", i);
      // A search that starts at the newest row reaches its row limit at row 2, in the middle of a
      // revision.
      rows.add(i == 2 ? batches().sameRevision(rows.getLast(), key) : batches().put(key, ""));
    }
    History history = move(rows, 30_000);
    Keys allButLast = new Keys(ByteString.EMPTY, rows.getLast().key(), bytes("0000."));
    List<LogRow> wanted = List.of(rows.get(0), rows.get(most / 2), rows.get(most));

    assertThat(history.at(29_999, allButLast, 10))
        .isEqualTo(new Page(bare(wanted.subList(0, 2)), position(rows.get(most - 1))));
    assertThat(history.changes(0, NEWEST, allButLast, false, 10))
        .isEqualTo(
            new Page(
                bare(wanted.subList(1, 3).reversed()),
                new Cursor(rows.get(1).id(), ByteString.EMPTY)));
    assertThat(history.changes(0, rows.get(1).id(), allButLast, false, 10))
        .isEqualTo(new Page(bare(wanted.subList(0, 1)), null));
    assertThat(history.at(29_999, containing(rows.get(most - 1).key()), 10).rows())
        .containsExactly(BareRow.of(rows.get(most - 1)));
    assertThat(history.changes(0, NEWEST, containing(rows.get(1).key()), false, 10).rows())
        .containsExactly(BareRow.of(rows.get(1)));
  }
}
