package dev.rowan.features.history;

import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.apply.ValueCache;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads rows by ID from the cache, the log or the history, in that order. Rows only ever move from
 * the log to the history, so this order can't miss a row. Blocks on the database. Thread-safe.
 */
final class HistoryRows {
  private final RevisionLog log;
  private final ValueCache values;

  HistoryRows(RevisionLog log, ValueCache values) {
    this.log = log;
    this.values = values;
  }

  /** Signals that a row was deleted after its ID was found. The caller must repeat its search. */
  static final class RowDeletedException extends Exception {
    private static final long serialVersionUID = 1;

    RowDeletedException() {
      super("a row was deleted concurrently", null, false, false);
    }
  }

  /** Reads rows by ID, to fill the gaps in {@code found}. */
  private interface Source<R> {
    List<@Nullable R> read(long[] ids) throws LogException;
  }

  /**
   * Reads rows without their values. The result contains null for each row that has been deleted.
   *
   * @param ids at most {@link History#ROWS_MAX} row IDs
   */
  List<@Nullable BareRow> bare(long[] ids) throws LogException {
    @Nullable BareRow[] found = new BareRow[ids.length];
    for (int i = 0; i < ids.length; i++) {
      KeyValue kv = values.onHeap(ids[i]);
      if (kv != null) {
        found[i] = bare(ids[i], kv);
      }
    }
    fill(ids, found, log::bareRows);
    History history = log.history();
    if (history != null) {
      fill(ids, found, history::bareRows);
    }
    return Arrays.asList(found);
  }

  private static BareRow bare(long id, KeyValue kv) {
    return new BareRow(
        id,
        kv.getKey(),
        kv.getCreateRevision(),
        kv.getVersion(),
        kv.getLease(),
        kv.getValue().size());
  }

  /** Reads rows with their values. The caller ensures that the values fit into memory. */
  List<LogRow> readWithValues(long[] ids) throws LogException, RowDeletedException {
    return complete(readWithValuesOrNull(ids));
  }

  /** Reads rows with their values. The result contains null for each row that has been deleted. */
  List<@Nullable LogRow> readWithValuesOrNull(long[] ids) throws LogException {
    @Nullable LogRow[] found = new LogRow[ids.length];
    for (int i = 0; i < ids.length; i++) {
      KeyValue kv = values.cached(ids[i]);
      if (kv != null) {
        found[i] =
            new LogRow(
                ids[i],
                kv.getKey(),
                kv.getValue(),
                kv.getCreateRevision(),
                kv.getVersion(),
                kv.getLease());
      }
    }
    fill(ids, found, log::rows);
    History history = log.history();
    if (history != null) {
      fill(ids, found, history::rows);
    }
    return Arrays.asList(found);
  }

  private static <R> void fill(long[] ids, @Nullable R[] found, Source<R> source)
      throws LogException {
    int[] offsets = new int[ids.length];
    long[] missing = new long[ids.length];
    int n = 0;
    for (int i = 0; i < ids.length; i++) {
      if (found[i] == null) {
        offsets[n] = i;
        missing[n++] = ids[i];
      }
    }
    if (n > 0) {
      int next = 0;
      for (@Nullable R row : source.read(Arrays.copyOf(missing, n))) {
        found[offsets[next++]] = row;
      }
    }
  }

  private static <R> List<R> complete(List<@Nullable R> found) throws RowDeletedException {
    List<R> rows = new ArrayList<>(found.size());
    for (@Nullable R row : found) {
      if (row == null) {
        throw new RowDeletedException();
      }
      rows.add(row);
    }
    return rows;
  }
}
