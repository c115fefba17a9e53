package dev.rowan.dialects;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The log reads that snapshots, hashes and the history depend on. Any thread may call them. */
public interface LogScans {
  /**
   * Passes the log to a visitor in one snapshot, with values: first the head, then every meta row,
   * then every row up to an id. Only a few megabytes are in memory at a time. The visitor doesn't
   * see later changes, however long the scan takes. During the scan, however, the database must
   * retain pruned rows: SQLite's WAL grows, and PostgreSQL can't vacuum them.
   *
   * <p>An exception thrown by the visitor aborts the scan and propagates to the caller unchanged.
   *
   * @param throughId the last id to read; {@link Long#MAX_VALUE} for all rows
   * @throws LogException.Corrupt if the store is damaged; the message identifies the damaged part
   */
  void scan(long throughId, ScanVisitor visitor) throws LogException;

  /**
   * Scans the whole log. The caller must ensure that no rows are pruned during the scan. That
   * guarantee allows an SQLite file to be read in several short snapshots, with WAL checkpoints in
   * between. A single long snapshot would postpone checkpoints, and the resulting large checkpoint
   * would stall commits.
   */
  default void scanUnpruned(ScanVisitor visitor) throws LogException {
    scan(Long.MAX_VALUE, visitor);
  }

  /**
   * Receives the data that {@link #scan} reads. A visitor that reads or writes a file must wrap any
   * IOException in an {@link java.io.UncheckedIOException}.
   */
  interface ScanVisitor {
    /** Receives the head, before any row. Returns whether the scan should continue. */
    boolean head(Head head);

    /**
     * Receives a meta row that hasn't been removed. Meta rows are sorted by bucket and id, both in
     * unsigned byte order.
     */
    default void meta(MetaRow row) {}

    /** Receives a row. Rows arrive in id order, after all meta rows. */
    void row(LogRow row);
  }

  /**
   * Reads the rows with the given ids, in the same order and without values. An element is null if
   * the log no longer has that row.
   *
   * @param ids at most {@link History#ROWS_MAX} row ids
   */
  List<@Nullable BareRow> bareRows(long[] ids) throws LogException;

  /**
   * Returns whether this log is the file of a stopped quorum member, in which case the other
   * members may have appended more batches.
   */
  default boolean mayBeBehind() throws LogException {
    return false;
  }
}
