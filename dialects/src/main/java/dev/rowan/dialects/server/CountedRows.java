package dev.rowan.dialects.server;

import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.CommitLog.LoadVisitor;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans.ScanVisitor;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Detects truncated results, which a server setting or a proxy can cause without an error. It
 * compares the number of rows received with the server's own count in the same snapshot. Not
 * thread-safe.
 */
public final class CountedRows {

  private final Connection connection;
  private final Sql sql;
  private long rows;
  private long metaRows;

  CountedRows(Connection connection, Sql sql) {
    this.connection = connection;
    this.sql = sql;
  }

  LoadVisitor counting(LoadVisitor visitor) {
    return new LoadVisitor() {
      @Override
      public void meta(MetaRow row) {
        metaRows++;
        visitor.meta(row);
      }

      @Override
      public void row(
          long id, byte[] key, long createRevision, long version, long leaseId, int valueBytes) {
        rows++;
        visitor.row(id, key, createRevision, version, leaseId, valueBytes);
      }
    };
  }

  ScanVisitor counting(ScanVisitor visitor) {
    return new ScanVisitor() {
      @Override
      public boolean head(Head head) {
        return visitor.head(head);
      }

      @Override
      public void meta(MetaRow row) {
        metaRows++;
        visitor.meta(row);
      }

      @Override
      public void row(LogRow row) {
        rows++;
        visitor.row(row);
      }
    };
  }

  /** Verifies the row counts of a load or scan that read up to the given row ID. */
  void checkThrough(long id) throws SQLException, LogException {
    compare("meta", metaRows, sql.number(connection, RenderedStatement.COUNT_LIVE_META));
    compare("log", rows, sql.number(connection, RenderedStatement.COUNT_BETWEEN, -1, id));
  }

  /** Verifies the row counts of a page of changes after the known head. */
  void check(Head known, Changes changes, long received) throws SQLException, LogException {
    long after = RowId.last(known.revision());
    long through = RowId.last(changes.head().revision());
    if (through > after) {
      long all = sql.number(connection, RenderedStatement.COUNT_BETWEEN, after, through);
      compare("log", received, all);
    }
    if (!changes.more()) {
      long all = sql.number(connection, RenderedStatement.COUNT_META_AFTER, known.position());
      compare("meta", changes.meta().size(), all);
    }
  }

  /** Throws unless all rows that the server counted were received. */
  public static void compare(String table, long received, long counted) throws LogException {
    if (received != counted) {
      String message =
          ("the database returned %s of %s rows of the table %s. Check whether a setting or a proxy"
                  + " limits results, and whether the table's index is damaged")
              .formatted(received, counted, table);
      throw new LogException.Unavailable(message, new SQLException(message));
    }
  }
}
