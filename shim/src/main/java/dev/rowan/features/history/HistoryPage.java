package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.History.Cursor;
import dev.rowan.dialects.RowId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of history rows, without their values.
 *
 * @param last the last row that was scanned, even if a filter excluded it, or null if there are no
 *     more rows
 */
record HistoryPage(List<Found> rows, @Nullable Cursor last) {
  /**
   * A change to a key.
   *
   * @param id the ID of the change's own row
   * @param content the row that the change put or deleted, or null if it is unknown
   */
  record Found(long id, ByteString key, boolean deleted, @Nullable BareRow content) {
    static Found put(BareRow row) {
      return new Found(row.id(), row.key(), false, row);
    }

    long revision() {
      return RowId.revision(id);
    }

    Cursor place() {
      return new Cursor(id, key);
    }
  }

  /**
   * Returns the IDs of the rows that contain the changes' contents, skipping changes whose content
   * is unknown.
   */
  static long[] contentIds(List<Found> rows) {
    return rows.stream().mapToLong(HistoryPage::contentId).filter(id -> id >= 0).toArray();
  }

  private static long contentId(Found found) {
    BareRow content = found.content();
    return content == null ? -1 : content.id();
  }

  /** Returns a page with the first {@code count} rows of this page. */
  HistoryPage first(int count) {
    return count == rows.size()
        ? this
        : new HistoryPage(rows.subList(0, count), rows.get(count - 1).place());
  }
}
