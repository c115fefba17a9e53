package dev.rowan.dialects.mysql;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogUpkeep.LogSize;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the tables' space, and frees the space of deleted rows. Any thread.
 *
 * <p>The size comes from the server's statistics. The server updates them only after a tenth of the
 * rows has changed, so a store of many small rows could grow by gigabytes of large ones unnoticed.
 * So this class updates the statistics, and adds what this process has appended since.
 */
final class MysqlSpace {
  /**
   * Appended bytes after which the statistics are updated at once. The server reads about 20 pages
   * for that.
   */
  private static final long APPENDED_MAX = 32 << 20;

  /** Time between other updates, while there are changes. */
  private static final Duration RENEWAL_PAUSE = Duration.ofSeconds(30);

  /** Time that the server usually needs to free the pages of deleted rows. */
  private static final Duration PURGE_TIME = Duration.ofSeconds(5);

  /**
   * The bytes of the tables' and indexes' pages by the server's statistics, and the bytes of free
   * pages.
   */
  private static final String SIZE =
      "SELECT SUM(data_length + index_length), SUM(data_free) FROM information_schema.tables"
          + " WHERE table_schema = DATABASE() AND table_name IN ('log', 'head', 'meta', 'store')";

  private static final List<String> TABLES = List.of("log", "head", "meta", "store");

  private static final List<String> HISTORY = List.of("history", "history_value", "moment");

  /** Rewriting a table fails after this time. */
  private static final Duration REBUILD_TIME_MAX = Duration.ofHours(2);

  /** False for a server whose ANALYZE would block others. Then its own statistics have to do. */
  private final boolean renewable;

  /** Bytes appended since the last update of the statistics. */
  private long appendedBytes;

  private long changedNanos = System.nanoTime();
  private long renewedNanos = changedNanos;

  MysqlSpace(boolean renewable) {
    this.renewable = renewable;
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
    if (!renewable) {
      return read(connection);
    }
    if (renewalIsDue()) {
      long counted = appendedBytes();
      try (Statement statement = connection.createStatement()) {
        statement.execute("ANALYZE NO_WRITE_TO_BINLOG TABLE log");
      }
      renewed(counted);
    }
    LogSize read = read(connection);
    long since = appendedBytes();
    return new LogSize(read.bytes() + since, read.bytesInUse() + since);
  }

  private synchronized boolean renewalIsDue() {
    boolean changed = renewedNanos - changedNanos < PURGE_TIME.toNanos();
    return appendedBytes >= APPENDED_MAX
        || (changed && System.nanoTime() - renewedNanos >= RENEWAL_PAUSE.toNanos());
  }

  private synchronized long appendedBytes() {
    return appendedBytes;
  }

  private synchronized void renewed(long counted) {
    appendedBytes -= counted;
    renewedNanos = System.nanoTime();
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
   * Rewrites the tables without their free space, while others read and write. At the beginning and
   * at the end, the server waits for open transactions, and later ones wait behind it. {@code
   * lock_wait_timeout} limits that wait.
   *
   * @param hasHistory whether to rewrite the history's tables too
   */
  void rebuild(Connection connection, boolean hasHistory) throws SQLException {
    // No need to reset it: the connection is closed afterwards.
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
      renewed(counted);
    }
  }
}
