package dev.rowan.dialects.sqlite;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.history.Exclusions;
import dev.rowan.dialects.history.HistoryWrites;
import dev.rowan.dialects.history.LazyWrites;
import dev.rowan.dialects.sql.Rendered;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;

/**
 * Writes the history on the writer's connection, without commits. It counts the pages that the
 * history takes, because the store's size is without them. Not thread safe.
 */
final class SqliteHistoryWriter {

  /** The statements are the same for all files. */
  static final LazyWrites WRITES = new LazyWrites(Sql.sqlite());

  /** Counts the pages of the history's tables and indexes, most of which it reads. */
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

  /** Counts the pages again in a copy, which {@code VACUUM INTO} has packed. */
  static void recount(Statement statement) throws SQLException {
    statement.executeUpdate(RECOUNT);
  }

  /** Adds the pages that were taken or freed since so many were in use. */
  private static void countPages(Statement statement, long usedBefore) throws SQLException {
    long added = usedPages(statement) - usedBefore;
    statement.executeUpdate("UPDATE history_state SET pages = pages + " + added);
  }

  private static long usedPages(Statement statement) throws SQLException {
    return SqliteWriter.pragma(statement, "page_count")
        - SqliteWriter.pragma(statement, "freelist_count");
  }

  /** Begins to keep rows. */
  void begin(List<ByteString> excluded) throws SQLException {
    Exclusions.begin(connection, Sql.sqlite(), excluded);
  }

  /** Notes that rows are deleted from the log and not kept. */
  void gap(long[] ids) throws SQLException {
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
   * Copies the first of these rows of the log, which are then to be deleted there. Returns their
   * number.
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

  /** Takes the write lock. After a read, SQLite can't wait for it. */
  private static void lock(Statement statement) throws SQLException {
    statement.executeUpdate(WRITES.get().countBytes(0));
  }

  /** Deletes the oldest rows, or times. The pages of times aren't counted when they are stored. */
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

  /** Stores the time of a batch, if it has one. */
  void time(Batch batch) throws SQLException {
    if (batch.timeMillis() == 0 || batch.rows().isEmpty()) {
      return;
    }
    boolean known = batch.timeMillis() != Batch.UNKNOWN_TIME;
    try (PreparedStatement insert =
        Sql.sqlite().prepare(connection, known ? Rendered.MOMENT : Rendered.UNKNOWN_MOMENT)) {
      insert.setLong(1, batch.rows().getFirst().revision());
      if (known) {
        insert.setLong(2, batch.timeMillis());
      }
      insert.executeUpdate();
    }
  }
}
