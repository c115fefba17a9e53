package dev.rowan.dialects.sqlite;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.history.Exclusions;
import dev.rowan.dialects.history.HistoryWrites;
import dev.rowan.dialects.history.LazyWrites;
import dev.rowan.dialects.history.QueriedHistory;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;

/**
 * Writes the history on the writer's connection, leaving commits to the caller. It also tracks the
 * history's page count, because the store's size excludes those pages. Not thread safe.
 */
final class SqliteHistoryWriter {

  /** A single instance is shared, because the statements are the same for all database files. */
  static final LazyWrites WRITES = new LazyWrites(Sql.sqlite());

  /**
   * Counts the pages of the history's tables and indexes, which requires reading most of those
   * pages.
   */
  private static final String RECOUNT =
      "UPDATE history_state SET pages = (SELECT coalesce(sum(pageno), 0) FROM dbstat"
          + " WHERE aggregate = 1"
          + " AND name IN (SELECT name FROM sqlite_schema"
          + " WHERE tbl_name IN ('history', 'history_value')))";

  private final Connection connection;
  private final SqliteRowCopy rows;

  SqliteHistoryWriter(Connection connection) throws SQLException {
    this.connection = connection;
    this.rows = new SqliteRowCopy(connection);
  }

  /**
   * Recounts the history's pages in a copy of the file, because {@code VACUUM INTO} has repacked
   * them.
   */
  static void recount(Statement statement) throws SQLException {
    statement.executeUpdate(RECOUNT);
  }

  /**
   * Adjusts the history's page count by the number of pages allocated or freed since {@code
   * usedBefore} was measured.
   */
  private static void countPages(Statement statement, long usedBefore) throws SQLException {
    long added = usedPages(statement) - usedBefore;
    statement.executeUpdate("UPDATE history_state SET pages = pages + " + added);
  }

  private static long usedPages(Statement statement) throws SQLException {
    return SqliteWriter.pragma(statement, "page_count")
        - SqliteWriter.pragma(statement, "freelist_count");
  }

  /** Starts retaining pruned rows in the history. */
  void begin(List<ByteString> excluded) throws SQLException {
    Exclusions.begin(connection, Sql.sqlite(), excluded);
  }

  /** Records a gap in the history for rows that are deleted from the log without being retained. */
  void recordGap(long[] ids) throws SQLException {
    execute(WRITES.get().recordGap(null, ids));
  }

  private void execute(List<String> all) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      for (String sql : all) {
        statement.executeUpdate(sql);
      }
    }
  }

  /**
   * Copies log rows to the history, starting with the first given row, and returns how many were
   * copied. The caller must then delete those rows from the log.
   */
  int keep(long[] ids, long[] ends) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      lock(statement);
      long usedBefore = usedPages(statement);
      SqliteRowCopy.Copied copied = rows.copy(ids, ends);
      execute(WRITES.get().recordMove(null, Arrays.copyOf(ids, copied.count()), copied.lostEnd()));
      statement.executeUpdate(WRITES.get().countBytes(copied.bytes()));
      countPages(statement, usedBefore);
      return copied.count();
    }
  }

  /**
   * Acquires the write lock up front, because SQLite can't wait for that lock once the transaction
   * has read anything.
   */
  private static void lock(Statement statement) throws SQLException {
    statement.executeUpdate(WRITES.get().countBytes(0));
  }

  /**
   * Deletes the oldest history rows. If no row has expired, deletes the oldest timestamps instead.
   * Timestamps aren't included in the history's page count, so deleting them leaves the count
   * unchanged.
   */
  int expire(long throughEnd, int rowsMax) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      lock(statement);
      HistoryWrites.Step oldest = WRITES.get().expireRows(connection, 0, throughEnd, rowsMax);
      if (oldest.count() > 0) {
        long usedBefore = usedPages(statement);
        execute(oldest.statements());
        countPages(statement, usedBefore);
        return oldest.count();
      }
    }
    HistoryWrites.Step times = WRITES.get().expireTimes(connection, throughEnd, rowsMax);
    execute(times.statements());
    return times.count();
  }

  void change(QueriedHistory.Write write) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      lock(statement);
      long usedBefore = usedPages(statement);
      write.on(connection, this::execute);
      countPages(statement, usedBefore);
    }
  }

  /** Stores the timestamp of a batch, if it has one. */
  void storeTimestamp(Batch batch) throws SQLException {
    if (batch.timeMillis() == 0 || batch.rows().isEmpty()) {
      return;
    }
    boolean known = batch.timeMillis() != Batch.UNKNOWN_TIME;
    try (PreparedStatement insert =
        Sql.sqlite()
            .prepare(
                connection, known ? RenderedStatement.MOMENT : RenderedStatement.UNKNOWN_MOMENT)) {
      insert.setLong(1, batch.rows().getFirst().revision());
      if (known) {
        insert.setLong(2, batch.timeMillis());
      }
      insert.executeUpdate();
    }
  }
}
