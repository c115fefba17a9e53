package dev.rowan.dialects.server;

import dev.rowan.dialects.Columns;
import dev.rowan.dialects.LogScans.ScanVisitor;
import dev.rowan.dialects.sql.Rendered;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads rows with values from a database server, in queries of bounded size. First it reads the ids
 * and lengths of a page, for which the server doesn't read large values. So a query takes many
 * small rows, or few large ones.
 */
final class PagedScan {

  /** Bytes of keys and values of one query. A larger row has a query of its own. */
  private static final long QUERY_BYTES_MAX = 8L << 20;

  private final PreparedStatement lengths;
  private final PreparedStatement rows;
  private final ScanVisitor visitor;

  /**
   * Both queries select rows after one id and up to another, in id order.
   *
   * @param lengths selects the id, and the length of key and value, of the first {@link
   *     Rendered#LOAD_ROWS}
   * @param rows selects whole rows
   */
  PagedScan(PreparedStatement lengths, PreparedStatement rows, ScanVisitor visitor) {
    this.lengths = lengths;
    this.rows = rows;
    this.visitor = visitor;
  }

  void run(long throughId) throws SQLException {
    long last = -1;
    for (List<Long> ends = page(last, throughId); !ends.isEmpty(); ends = page(last, throughId)) {
      for (long end : ends) {
        between(last, end);
        last = end;
      }
    }
  }

  /** Returns the last id of each query for the next page. */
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

  private void between(long after, long through) throws SQLException {
    rows.setLong(1, after);
    rows.setLong(2, through);
    try (ResultSet result = rows.executeQuery()) {
      while (result.next()) {
        visitor.row(Columns.row(result));
      }
    }
  }
}
