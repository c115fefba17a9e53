package dev.rowan.store.history;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.History.Place;
import dev.rowan.dialects.RowId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of the history's rows, without their values.
 *
 * @param last the last row that was scanned, even if a filter left it out; null if no row follows
 */
record HistoryPage(List<Found> rows, @Nullable Place last) {
  /**
   * A change of a key.
   *
   * @param id the change's own row
   * @param content the row that the change put or deleted; null if it is unknown
   */
  record Found(long id, ByteString key, boolean deleted, @Nullable BareRow content) {
    static Found put(BareRow row) {
      return new Found(row.id(), row.key(), false, row);
    }

    long revision() {
      return RowId.revision(id);
    }

    Place place() {
      return new Place(id, key);
    }
  }

  /** The ids of the rows with the contents. Skips unknown contents. */
  static long[] contentIds(List<Found> rows) {
    return rows.stream().mapToLong(HistoryPage::contentId).filter(id -> id >= 0).toArray();
  }

  private static long contentId(Found found) {
    BareRow content = found.content();
    return content == null ? -1 : content.id();
  }

  /** The first rows of this page, which may be all. */
  HistoryPage first(int count) {
    return count == rows.size()
        ? this
        : new HistoryPage(rows.subList(0, count), rows.get(count - 1).place());
  }
}
