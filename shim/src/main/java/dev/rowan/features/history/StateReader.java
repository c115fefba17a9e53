package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.HistoryExclusions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of a range at a revision, in key order.
 *
 * <p>The key index lists every row that hasn't been pruned, and the history contains the rest.
 * Because a row may move during the read, the index view must be obtained before the history is
 * read. Any row that is missing from the view has then already moved. A row that appears in both is
 * returned only once.
 *
 * <pre>
 * at revision 7      index view     history
 * a  put 3, put 9    put 9          put 3, end 9      a as put at 3
 * b  put 5           put 5                            b as put at 5
 * c  put 6, put 8    put 6, put 8   put 6, end 8      c as put at 6: it moved concurrently
 * </pre>
 */
final class StateReader {
  /**
   * The number of history rows to read between checks of the time limit. MariaDB may take 160 ms to
   * read 1,000 rows.
   */
  private static final int SCAN_BATCH_ROWS = 250;

  private final RevisionLog log;
  private final HistoryRows rows;

  StateReader(RevisionLog log, HistoryRows rows) {
    this.log = log;
    this.rows = rows;
  }

  /** A key's row. {@code row} is set only for rows that come from the history. */
  private record KeyRow(ByteString key, long id, @Nullable BareRow row) {}

  /**
   * Reads one page. At a compacted revision, a range omits the keys that are excluded from the
   * history, because some of their rows have been pruned.
   *
   * @param view a view of the index, which need not be the latest
   * @param rowsMax the page size, which must be less than {@link History#ROWS_MAX}
   * @param search the time limit for finding rows that match the filter
   */
  HistoryPage read(
      KeyIndexView view, long revision, RequestedKeys wanted, int rowsMax, Duration search)
      throws LogException, HistoryRows.RowDeletedException {
    TimeLimit time = TimeLimit.of(search);
    boolean compacted = revision < view.compactRevision();
    History history = compacted ? log.history() : null;
    Predicate<byte[]> retained =
        compacted ? HistoryExclusions.of(history, revision, wanted.range())::retains : _ -> true;
    Predicate<byte[]> filter =
        wanted.range().single() ? wanted::passes : retained.and(wanted::passes);
    List<KeyRow> found = new ArrayList<>();
    ByteString from = wanted.from();
    History.Cursor last;
    do {
      int missing = rowsMax - found.size();
      int batch = wanted.batch(missing, SCAN_BATCH_ROWS);
      History.Page moved =
          history == null
              ? History.Page.EMPTY
              : history.at(revision, wanted.inHistory(from), batch);
      last = moved.last();
      // The history's page may end before the range does, so the rows from the index are truncated
      // at the same key.
      ByteString to = last == null ? wanted.to() : last.nextKey();
      List<KeyRow> merged =
          merge(indexed(view, revision, from, to, filter, missing + 1), moved.rows(), filter);
      if (merged.size() > missing) {
        merged = merged.subList(0, missing);
        last = new History.Cursor(merged.getLast().id, merged.getLast().key);
      }
      found.addAll(merged);
      from = last == null ? from : last.nextKey();
    } while (last != null && found.size() < rowsMax && !time.over());
    return new HistoryPage(complete(found, retained), last);
  }

  private static List<KeyRow> indexed(
      KeyIndexView view,
      long revision,
      ByteString from,
      @Nullable ByteString to,
      Predicate<byte[]> filter,
      int max) {
    List<KeyRow> keyRows = new ArrayList<>();
    KeyIndexView.RowVisitor visitor =
        (KeyEntry entry, long id) -> {
          if (filter.test(entry.key())) {
            keyRows.add(new KeyRow(UnsafeByteOperations.unsafeWrap(entry.key()), id, null));
          }
          return keyRows.size() < max;
        };
    view.forEachAt(from.toByteArray(), to == null ? null : to.toByteArray(), revision, visitor);
    return keyRows;
  }

  private static List<KeyRow> merge(
      List<KeyRow> indexed, List<BareRow> moved, Predicate<byte[]> filter) {
    List<KeyRow> merged = new ArrayList<>(indexed.size() + moved.size());
    int next = 0;
    for (BareRow row : moved) {
      int order = -1;
      while (next < indexed.size() && (order = compare(indexed.get(next).key, row.key())) < 0) {
        merged.add(indexed.get(next++));
      }
      boolean twice = next < indexed.size() && order == 0;
      if (!twice && filter.test(row.key().toByteArray())) {
        merged.add(new KeyRow(row.key(), row.id(), row));
      }
    }
    merged.addAll(indexed.subList(next, indexed.size()));
    return merged;
  }

  private static int compare(ByteString a, ByteString b) {
    return ByteString.unsignedLexicographicalComparator().compare(a, b);
  }

  private List<HistoryPage.Found> complete(List<KeyRow> keyRows, Predicate<byte[]> retained)
      throws LogException, HistoryRows.RowDeletedException {
    long[] ids =
        keyRows.stream().filter(keyRow -> keyRow.row == null).mapToLong(KeyRow::id).toArray();
    Iterator<@Nullable BareRow> indexed = rows.bare(ids).iterator();
    List<HistoryPage.Found> found = new ArrayList<>(keyRows.size());
    for (KeyRow keyRow : keyRows) {
      BareRow row = keyRow.row == null ? indexed.next() : keyRow.row;
      if (row != null) {
        found.add(HistoryPage.Found.put(row));
      } else if (retained.test(keyRow.key.toByteArray())) {
        throw new HistoryRows.RowDeletedException();
      }
    }
    return found;
  }
}
