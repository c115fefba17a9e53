package dev.rowan.dialects;

/**
 * The append-only log of revisions in one database, together with its head and meta rows.
 *
 * <p>To support a new database, implement the three parent interfaces. If several instances can use
 * the database, also implement {@link SharedLog}. {@code ServerLog} provides most of the
 * implementation for a database server. All methods block on the database.
 */
public interface RevisionLog extends CommitLog, LogScans, LogMaintenance, AutoCloseable {

  /**
   * Makes loads, scans and defragmentation fail with {@link LogException.Unavailable}, so that the
   * server can shut down. Running operations fail soon, and later ones fail immediately. Other
   * calls are unaffected. Any thread may call this. Returns within a few seconds, even if the
   * database is unavailable.
   */
  void interrupt();

  /** Closes the log. Doesn't wait for a database server that hangs. */
  @Override
  void close();
}
