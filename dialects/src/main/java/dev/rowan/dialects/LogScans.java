package dev.rowan.dialects;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** What snapshots, hashes and the history read from a log. Any thread. */
public interface LogScans {
  /**
   * Passes the log to a visitor in one snapshot, with values: its head, then every meta row, then
   * every row up to an id. It holds a few megabytes in memory at a time. The visitor doesn't see
   * later changes, however long it takes. But meanwhile the database keeps pruned rows: SQLite's
   * WAL grows, and PostgreSQL can't vacuum them.
   *
   * <p>An exception of the visitor ends the scan and reaches the caller unchanged.
   *
   * @param throughId the last id to read; {@link Long#MAX_VALUE} for all rows
   * @throws LogException.Corrupt if the store is damaged; the message says where
   */
  void scan(long throughId, ScanVisitor visitor) throws LogException;

  /**
   * Scans the whole log. The caller prevents the pruning of compactions after the head. So a file
   * can be read in several snapshots, between which its WAL is copied; after one long snapshot,
   * commits would wait for that copy.
   */
  default void scanUnpruned(ScanVisitor visitor) throws LogException {
    scan(Long.MAX_VALUE, visitor);
  }

  /**
   * Receives the content of {@link #scan}. A visitor that reads or writes a file throws its
   * IOException as an {@link java.io.UncheckedIOException}.
   */
  interface ScanVisitor {
    /** Takes the head, before anything else. Returns whether to go on. */
    boolean head(Head head);

    /**
     * Takes a meta row that isn't removed. They come by bucket and id, both in unsigned byte order.
     */
    default void meta(MetaRow row) {}

    /** Takes a row. They come in id order, after all meta rows. */
    void row(LogRow row);
  }

  /**
   * Reads rows without their values, in the order of the ids; null for rows that the log no longer
   * has.
   *
   * @param ids at most {@link History#ROWS_MAX}
   */
  List<@Nullable BareRow> bareRows(long[] ids) throws LogException;

  /**
   * Whether this is the file of a quorum's member that doesn't run. The others may have appended
   * more.
   */
  default boolean mayBeBehind() throws LogException {
    return false;
  }
}
