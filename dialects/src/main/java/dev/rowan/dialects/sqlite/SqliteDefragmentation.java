package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.Columns;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * Shrinks the database file in short steps, so that other writes can run in between. Used by one
 * thread at a time.
 *
 * <p>Pruning deletes rows that are scattered among retained rows, which leaves pages half empty. In
 * the first phase, each step deletes some rows from the log and reinserts them, which packs them
 * into full pages:
 *
 * <pre>
 * pages before   [1 . . 4] [. . 7 .] [. 10 . 12]
 * after a step   [1 4 7 10] [12 . . .]             and a free page
 * </pre>
 *
 * In the second phase, each step returns some free pages to the file system. SQLite's own {@code
 * VACUUM} packs pages better, but blocks every write until it has copied the whole file.
 */
final class SqliteDefragmentation {
  /**
   * The row and byte limits that keep a defragmentation step to about 10 ms. Rows with large values
   * count only towards the row limit.
   */
  private static final int STEP_ROWS = 1_000;

  private static final int STEP_BYTES = 512 << 10;

  /**
   * The number of free pages that one step returns to the file system. For each of them, SQLite
   * moves a page from the end of the file.
   */
  private static final int STEP_PAGES = 256;

  private final Sql sql = Sql.sqlite();

  /** The id of the last row that has been packed. */
  private long packedId = -1;

  /**
   * The id of the latest row when defragmentation started. Rows appended later are already densely
   * packed.
   */
  private long lastId = -1;

  private boolean packed;
  private long freePages = Long.MAX_VALUE;

  /** Performs the next step. Returns false if there is nothing left to do. */
  boolean step(Connection connection, SqliteWriter writer) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      if (packed) {
        return releaseFreePages(statement);
      }
      // Acquire the write lock before reading anything.
      statement.executeUpdate("BEGIN IMMEDIATE");
      pack(connection, writer);
      statement.executeUpdate("COMMIT");
      return true;
    }
  }

  private void pack(Connection connection, SqliteWriter writer) throws SQLException {
    if (lastId < 0) {
      lastId = sql.number(connection, RenderedStatement.NEWEST_ID);
    }
    long through =
        sql.number(connection, RenderedStatement.LAST_OF_NEXT_IDS, packedId, lastId, STEP_ROWS);
    if (through == 0) {
      packed = true;
      return;
    }
    List<LogRow> rows = new ArrayList<>();
    if (!smallRows(connection, through, rows)) {
      through = rows.getLast().id();
    }
    sql.update(connection, RenderedStatement.DELETE_SMALL_ROWS, packedId, through);
    writer.insertRows(rows);
    packedId = through;
  }

  /**
   * Reads the next small rows into {@code rows}. Returns false if the byte limit was reached before
   * {@code through}.
   */
  private boolean smallRows(Connection connection, long through, List<LogRow> rows)
      throws SQLException {
    int bytes = 0;
    try (PreparedStatement select =
            sql.prepare(connection, RenderedStatement.SMALL_ROWS, packedId, through);
        ResultSet result = select.executeQuery()) {
      while (result.next()) {
        if (bytes >= STEP_BYTES) {
          return false;
        }
        LogRow row = Columns.row(result);
        rows.add(row);
        bytes += row.key().size() + row.value().size();
      }
    }
    return true;
  }

  /**
   * Releases some free pages to the file system. Returns false if no free pages are left, or if
   * other writes free pages as fast as this method releases them.
   */
  private boolean releaseFreePages(Statement statement) throws SQLException {
    long before = freePages;
    statement.executeUpdate("PRAGMA incremental_vacuum(" + STEP_PAGES + ")");
    freePages = SqliteWriter.pragma(statement, "freelist_count");
    return freePages > 0 && freePages < before;
  }
}
