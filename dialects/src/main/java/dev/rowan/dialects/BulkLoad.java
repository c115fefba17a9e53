package dev.rowan.dialects;

import java.util.List;

/**
 * Bulk loads another store's rows into a log, preserving their revisions. The whole load is one
 * transaction, so nothing is visible until {@link #finish} commits it. An unfinished load is rolled
 * back when it is closed or the process exits. Not thread safe.
 */
public interface BulkLoad extends AutoCloseable {
  /**
   * Adds rows and meta rows. They are buffered in memory, so pass only a few megabytes at a time.
   *
   * @param rows rows in id order, following all rows added earlier
   * @param meta meta rows; each (bucket, id) may occur at most once in the whole bulk load
   */
  void add(List<LogRow> rows, List<MetaRow> meta) throws LogException;

  /**
   * Advances the head and commits. On return everything is durable and visible.
   *
   * @param revision the revision of the latest row, or a higher one if the latest rows have been
   *     pruned
   * @param compactRevision the compact revision; -1 if the store was never compacted
   * @param prunedRevision the revision after which every revision has a row
   * @return the new head, which keeps this log's cluster id
   * @throws LogException.Conflict if another instance appended in the meantime; nothing was loaded
   * @throws LogException.UnknownOutcome if the commit may have happened
   */
  Head finish(long revision, long compactRevision, long prunedRevision) throws LogException;

  /** Rolls back the bulk load unless it has finished. */
  @Override
  void close();
}
