package dev.rowan.dialects;

/**
 * The append-only log of revisions in one database, with its head and the meta rows that change
 * along with it.
 *
 * <p>A new database implements the three parts, and {@link SharedLog} if several instances can use
 * it. {@code ServerLog} has most of that for a database server. All methods block on the database.
 */
public interface RevisionLog extends CommitLog, LogScans, LogUpkeep, AutoCloseable {

  /**
   * Makes loads, scans and defragmenting fail with {@link LogException.Unavailable}, so that the
   * server can stop: running ones soon, later ones at once. Other calls go on. Any thread. Returns
   * within a few seconds, even if the database is unavailable.
   */
  void interrupt();

  @Override
  void close();

  /**
   * Begins to fill a fresh log. The appending thread calls it, and uses the log for nothing else
   * until the filling is closed.
   *
   * @throws LogException.Conflict if the log isn't fresh
   */
  default Filling fill() throws LogException {
    Head fresh = head();
    fresh.checkFresh();
    return fillAfter(fresh);
  }
}
