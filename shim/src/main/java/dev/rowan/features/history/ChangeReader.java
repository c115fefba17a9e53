package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.HistoryExclusions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads the changes in a key range, newest first, from the key index and the history. As with
 * {@link StateReader}, the index view must be obtained before the history is read.
 */
final class ChangeReader {
  private final RevisionLog log;
  private final HistoryRows rows;

  ChangeReader(RevisionLog log, HistoryRows rows) {
    this.log = log;
    this.rows = rows;
  }

  /**
   * Selects the changes to read.
   *
   * @param afterId the exclusive lower bound of the row IDs
   * @param beforeId the exclusive upper bound of the row IDs
   */
  record Query(RequestedKeys wanted, long afterId, long beforeId, boolean deletionsOnly) {
    private Query between(long after, long before) {
      return new Query(wanted, after, before, deletionsOnly);
    }
  }

  /**
   * A change that matches the query. {@code row} is set only for changes that come from the
   * history.
   */
  private record Change(
      long id, ByteString key, boolean deleted, long previousId, @Nullable BareRow row) {}

  /**
   * Reads one page of changes.
   *
   * @param rowsMax the page size, which must be less than {@link History#ROWS_MAX}
   * @param search the time limit for searching the history, which is searched after the index
   */
  HistoryPage read(KeyIndexView view, Query query, int rowsMax, Duration search)
      throws LogException, HistoryRows.RowDeletedException {
    History history = log.history();
    NavigableMap<Long, Change> found = changesInIndex(view, query, rowsMax + 1);
    // If the index has already supplied more than a page of changes, older history rows needn't be
    // read.
    long after = found.size() > rowsMax ? found.firstKey() : query.afterId;
    History.Cursor last =
        history == null
            ? null
            : addFromHistory(history, query.between(after, query.beforeId), found, rowsMax, search);
    // The history scan may have stopped before the end of the query's range, so the rows from the
    // index are truncated at the same point.
    List<Change> newest =
        List.copyOf(found.tailMap(last == null ? after : last.id(), true).reversed().values());
    if (newest.size() > rowsMax) {
      newest = newest.subList(0, rowsMax);
      last = new History.Cursor(newest.getLast().id, newest.getLast().key);
    }
    return new HistoryPage(withContents(view, newest, history), last);
  }

  /**
   * Adds changes from the history, newest first, until there is more than a page of them.
   *
   * @param found the changes found so far, by row ID
   * @return the last row that was scanned, or null if there are no more rows
   */
  private static History.@Nullable Cursor addFromHistory(
      History history, Query query, NavigableMap<Long, Change> found, int rowsMax, Duration search)
      throws LogException {
    TimeLimit time = TimeLimit.of(search);
    int batch = query.wanted.batch(rowsMax, History.ROWS_MAX);
    Query rest = query;
    while (true) {
      History.Page moved = moved(history, rest, batch);
      for (BareRow row : moved.rows()) {
        if (query.wanted.passes(row.key().toByteArray())) {
          found.putIfAbsent(row.id(), new Change(row.id(), row.key(), row.deleted(), 0, row));
        }
      }
      History.Cursor last = moved.last();
      if (last == null || found.tailMap(last.id()).size() > rowsMax || time.over()) {
        return last;
      }
      rest = query.between(query.afterId, last.id());
    }
  }

  /**
   * Returns the row ID of a key's change at the given revision, or 0 if the change is no longer
   * available.
   */
  long idOf(KeyIndexView view, ByteString key, long revision) throws LogException {
    Query query =
        new Query(
            RequestedKeys.all(KeyRange.of(key, ByteString.EMPTY)),
            RowId.first(revision) - 1,
            RowId.last(revision) + 1,
            false);
    NavigableMap<Long, Change> found = changesInIndex(view, query, 1);
    if (!found.isEmpty()) {
      return found.firstKey();
    }
    History history = log.history();
    List<BareRow> moved = history == null ? List.of() : moved(history, query, 1).rows();
    return moved.isEmpty() ? 0 : moved.getFirst().id();
  }

  private static History.Page moved(History history, Query query, int rowsMax) throws LogException {
    History.Keys keys = query.wanted.inHistory(query.wanted.from());
    return history.changes(query.afterId, query.beforeId, keys, query.deletionsOnly, rowsMax);
  }

  /**
   * Finds the most recent changes in the index. Because the index is ordered by key, the search
   * starts with a small window of the latest revisions and widens it progressively.
   */
  private static NavigableMap<Long, Change> changesInIndex(
      KeyIndexView view, Query query, int rowsMax) {
    NavigableMap<Long, Change> newest = new TreeMap<>();
    KeyIndexView.ChangeVisitor visitor =
        (entry, id, deletion, previousId) -> {
          boolean asked =
              id > query.afterId && id < query.beforeId && (deletion || !query.deletionsOnly);
          if (asked
              && (newest.size() < rowsMax || id > newest.firstKey())
              && query.wanted.passes(entry.key())) {
            ByteString key = UnsafeByteOperations.unsafeWrap(entry.key());
            newest.put(id, new Change(id, key, deletion, previousId, null));
            if (newest.size() > rowsMax) {
              newest.pollFirstEntry();
            }
          }
        };
    byte[] from = query.wanted.range().from();
    byte[] to = query.wanted.range().to();
    long oldest = RowId.revision(query.afterId + 1);
    long through = Math.min(view.revision(), RowId.revision(query.beforeId - 1));
    long width = 4L * rowsMax;
    while (through >= oldest && newest.size() < rowsMax) {
      long first = Math.max(oldest, through - width + 1);
      view.changes(from, to, first, through, visitor);
      through = first - 1;
      width = Math.min(16 * width, RowId.REVISION_MAX);
    }
    return newest;
  }

  /**
   * Loads the content of each change, skipping rows that have been pruned. The index may still list
   * such rows for keys that are excluded from the history.
   */
  private List<HistoryPage.Found> withContents(
      KeyIndexView view, List<Change> changes, @Nullable History history)
      throws LogException, HistoryRows.RowDeletedException {
    long[] ids =
        changes.stream().mapToLong(ChangeReader::contentRowId).filter(id -> id != 0).toArray();
    Iterator<@Nullable BareRow> read = rows.bare(ids).iterator();
    Map<Long, BareRow> deleted = deleted(changes, history);
    HistoryExclusions exclusions = HistoryExclusions.of(history, 0, KeyRange.all());
    List<HistoryPage.Found> found = new ArrayList<>(changes.size());
    for (Change change : changes) {
      boolean inLog = contentRowId(change) != 0;
      BareRow content = inLog ? read.next() : change.deleted ? deleted.get(change.id) : change.row;
      boolean gone = inLog && content == null;
      boolean compacted = RowId.revision(change.id) <= view.compactRevision();
      if (gone && (!compacted || exclusions.retains(change.key.toByteArray()))) {
        throw new HistoryRows.RowDeletedException();
      }
      if (!gone || change.deleted) {
        found.add(new HistoryPage.Found(change.id, change.key, change.deleted, content));
      }
    }
    return found;
  }

  /**
   * Returns the ID of the row to read for an indexed change's content, or 0 if that row is unknown.
   */
  private static long contentRowId(Change change) {
    return change.deleted ? change.previousId : change.row == null ? change.id : 0;
  }

  /**
   * Reads the previous values of deleted keys from the history. The result is keyed by the row ID
   * of each deletion.
   */
  private static Map<Long, BareRow> deleted(List<Change> changes, @Nullable History history)
      throws LogException {
    List<Change> deletions =
        changes.stream().filter(change -> change.deleted && change.previousId == 0).toList();
    Map<Long, BareRow> deleted = new HashMap<>();
    if (history != null && !deletions.isEmpty()) {
      long[] ids = deletions.stream().mapToLong(Change::id).toArray();
      Iterator<Change> next = deletions.iterator();
      for (@Nullable BareRow row :
          history.before(deletions.stream().map(Change::key).toList(), ids)) {
        long id = next.next().id;
        if (row != null && !row.deleted()) {
          deleted.put(id, row);
        }
      }
    }
    return deleted;
  }
}
