package dev.rowan.dialects.server;

import dev.rowan.dialects.Columns;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import dev.rowan.support.Memory;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads rows and their values from a database server, using queries whose results are bounded in
 * size. For each page it first reads only the row IDs and lengths, which the server can return
 * without reading large values. Each subsequent query then fetches either many small rows or a few
 * large ones.
 */
final class PagedScan {

  /**
   * The maximum total size of the keys and values that one query fetches. A larger row is fetched
   * on its own.
   */
  private static final long QUERY_BYTES_MAX = Memory.chunkBytes(8 << 20);

  /** Receives the rows. */
  interface Visitor {
    void accept(LogRow row) throws LogException;
  }

  private final PreparedStatement lengths;
  private final PreparedStatement rows;
  private final Visitor visitor;

  private PagedScan(PreparedStatement lengths, PreparedStatement rows, Visitor visitor) {
    this.lengths = lengths;
    this.rows = rows;
    this.visitor = visitor;
  }

  /**
   * Visits the rows in the ID range (after, through] in order. The caller provides the snapshot.
   */
  static void run(Connection connection, Sql sql, long afterId, long throughId, Visitor visitor)
      throws SQLException, LogException {
    try (PreparedStatement lengths = sql.prepare(connection, RenderedStatement.LENGTHS_BETWEEN);
        PreparedStatement rows = sql.prepare(connection, RenderedStatement.ROWS_BETWEEN)) {
      new PagedScan(lengths, rows, visitor).visit(afterId, throughId);
    }
  }

  private void visit(long afterId, long throughId) throws SQLException, LogException {
    long last = afterId;
    for (List<Long> ends = page(last, throughId); !ends.isEmpty(); ends = page(last, throughId)) {
      for (long end : ends) {
        between(last, end);
        last = end;
      }
    }
  }

  /** Splits the next page into queries, and returns the last row ID of each. */
  private List<Long> page(long after, long through) throws SQLException {
    List<Long> ends = new ArrayList<>();
    long last = after;
    long bytes = 0;
    lengths.setLong(1, after);
    lengths.setLong(2, through);
    try (ResultSet result = lengths.executeQuery()) {
      while (result.next()) {
        long length = result.getLong(2);
        if (bytes > 0 && bytes + length > QUERY_BYTES_MAX) {
          ends.add(last);
          bytes = 0;
        }
        last = result.getLong(1);
        bytes += length;
      }
    }
    if (last > after) {
      ends.add(last);
    }
    return ends;
  }

  private void between(long after, long through) throws SQLException, LogException {
    rows.setLong(1, after);
    rows.setLong(2, through);
    try (ResultSet result = rows.executeQuery()) {
      while (result.next()) {
        visitor.accept(Columns.row(result));
      }
    }
  }
}
