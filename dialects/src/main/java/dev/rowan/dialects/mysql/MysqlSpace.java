package dev.rowan.dialects.mysql;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogMaintenance.LogSize;
import dev.rowan.dialects.LogRow;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the size of the tables, and frees the space of deleted rows. Thread safe.
 *
 * <p>The size comes from the server's statistics. The server refreshes them only after a tenth of
 * the rows have changed, so a store with many small rows could gain gigabytes of large rows
 * unnoticed. This class therefore refreshes the statistics itself, and adds the bytes that this
 * process has appended since the last refresh.
 */
final class MysqlSpace {
  /**
   * The number of appended bytes that triggers an immediate refresh of the statistics. A refresh
   * reads about 20 pages on the server.
   */
  private static final long APPENDED_MAX = 32 << 20;

  /** The interval between regular refreshes of the statistics while the tables are changing. */
  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(30);

  /** The time that the server usually needs to free the pages of deleted rows. */
  private static final Duration PURGE_TIME = Duration.ofSeconds(5);

  /**
   * Selects the size of the table and index pages according to the server's statistics, and the
   * size of the free pages.
   */
  private static final String SIZE =
      "SELECT SUM(data_length + index_length), SUM(data_free) FROM information_schema.tables"
          + " WHERE table_schema = DATABASE() AND table_name IN ('log', 'head', 'meta', 'store')";

  private static final List<String> TABLES = List.of("log", "head", "meta", "store");

  private static final List<String> HISTORY = List.of("history", "history_value", "moment");

  /** The timeout for rebuilding a table. */
  private static final Duration REBUILD_TIME_MAX = Duration.ofHours(2);

  /**
   * Whether this class may refresh the statistics. False if ANALYZE would block other sessions, in
   * which case the server's own statistics must suffice.
   */
  private final boolean refreshable;

  /** The number of bytes appended since the statistics were last refreshed. */
  private long appendedBytes;

  private long changedNanos = System.nanoTime();
  private long refreshedNanos = changedNanos;

  MysqlSpace(boolean refreshable) {
    this.refreshable = refreshable;
  }

  synchronized void appended(Batch batch) {
    for (LogRow row : batch.rows()) {
      appendedBytes += row.key().size() + row.value().size();
    }
    changedNanos = System.nanoTime();
  }

  synchronized void pruned() {
    changedNanos = System.nanoTime();
  }

  LogSize size(Connection connection) throws SQLException {
    if (!refreshable) {
      return read(connection);
    }
    if (refreshIsDue()) {
      long counted = appendedBytes();
      try (Statement statement = connection.createStatement()) {
        statement.execute("ANALYZE NO_WRITE_TO_BINLOG TABLE log");
      }
      refreshed(counted);
    }
    LogSize read = read(connection);
    long since = appendedBytes();
    return new LogSize(read.bytes() + since, read.bytesInUse() + since);
  }

  private synchronized boolean refreshIsDue() {
    boolean changed = refreshedNanos - changedNanos < PURGE_TIME.toNanos();
    return appendedBytes >= APPENDED_MAX
        || (changed && System.nanoTime() - refreshedNanos >= REFRESH_INTERVAL.toNanos());
  }

  private synchronized long appendedBytes() {
    return appendedBytes;
  }

  private synchronized void refreshed(long counted) {
    appendedBytes -= counted;
    refreshedNanos = System.nanoTime();
  }

  private static LogSize read(Connection connection) throws SQLException {
    try (Statement select = connection.createStatement();
        ResultSet result = select.executeQuery(SIZE)) {
      result.next();
      long used = Math.max(1, result.getLong(1));
      return new LogSize(used + Math.max(0, result.getLong(2)), used);
    }
  }

  /**
   * Rebuilds the tables to release their free space, while other sessions continue to read and
   * write. At the start and end of a rebuild, the server waits for open transactions, and new
   * transactions queue behind it. {@code lock_wait_timeout} limits that wait.
   *
   * @param hasHistory whether to rebuild the history tables too
   */
  void rebuild(Connection connection, boolean hasHistory) throws SQLException {
    // The timeout doesn't need to be reset, because the connection is closed afterwards.
    connection.setNetworkTimeout(Runnable::run, (int) REBUILD_TIME_MAX.toMillis());
    try (Statement statement = connection.createStatement()) {
      List<String> tables = new ArrayList<>(TABLES);
      if (hasHistory) {
        tables.addAll(HISTORY);
      }
      for (String table : tables) {
        statement.execute("ALTER TABLE " + table + " FORCE, ALGORITHM = INPLACE, LOCK = NONE");
      }
      long counted = appendedBytes();
      statement.execute("ANALYZE TABLE " + String.join(", ", tables));
      refreshed(counted);
    }
  }
}
