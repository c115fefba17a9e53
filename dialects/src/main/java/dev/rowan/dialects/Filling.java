package dev.rowan.dialects;

import java.util.List;

/**
 * Adds a history from another store to a log, and keeps its revisions. All of it is one
 * transaction: nobody sees any of it before {@link #finish}, and nothing of it stays if the process
 * ends or the filling is closed before. Not thread safe.
 */
public interface Filling extends AutoCloseable {
  /**
   * Adds rows and meta rows. They are held in memory, so pass a few megabytes at a time.
   *
   * @param rows in id order, after all earlier ones
   * @param meta each (bucket, id) at most once in the whole filling
   */
  void add(List<LogRow> rows, List<MetaRow> meta) throws LogException;

  /**
   * Moves the head and commits. On return everything is durable and visible.
   *
   * @param revision revision of the newest row, or higher if the newest rows are pruned
   * @param compactRevision -1 if the history was never compacted
   * @param prunedRevision every later revision has a row
   * @return the head, with the log's own cluster id
   * @throws LogException.Conflict if another instance appended in the meantime; nothing was filled
   * @throws LogException.UnknownOutcome if the commit may have happened
   */
  Head finish(long revision, long compactRevision, long prunedRevision) throws LogException;

  /** Rolls back if the filling isn't finished. */
  @Override
  void close();
}
