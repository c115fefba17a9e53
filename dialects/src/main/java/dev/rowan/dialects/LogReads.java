package dev.rowan.dialects;

import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.CommitLog.LoadVisitor;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import dev.rowan.support.Memory;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Implements the log reads that are the same in every database. The caller provides the snapshot.
 * Not thread safe.
 *
 * <p>Long results are paginated by id instead of using a cursor, which is equivalent within a
 * snapshot. A cursor needs a named statement, which a connection pooler in transaction mode doesn't
 * support.
 */
public record LogReads(Connection connection, Sql sql) {
  /**
   * The size limit for the keys of one page on PostgreSQL, whose driver buffers a whole result. The
   * other drivers stream it.
   */
  private static final long KEY_BYTES_MAX = Memory.chunkBytes(8 << 20);

  /** The number of keys that MySQL's driver buffers at a time. */
  private static final int FETCHED_KEYS = 32;

  /** Runs before each row, and may abort the read by throwing. */
  public interface Check {
    void run() throws LogException;
  }

  /** Consumes a row, or returns false to stop the read. */
  private interface RowReader {
    boolean take(ResultSet row) throws SQLException, LogException;
  }

  /** Implements {@link CommitLog#load}, passing the rows to a visitor. */
  public void load(Head head, long prunedRevision, LoadVisitor visitor, Check check)
      throws SQLException, LogException {
    liveMeta(visitor::meta);
    ContinuityCheck continuity = new ContinuityCheck(Math.max(1, prunedRevision));
    try (PreparedStatement select = sql.prepare(connection, RenderedStatement.KEYS_AFTER)) {
      switch (sql.dialect()) {
        case POSTGRES -> select.setLong(2, KEY_BYTES_MAX);
        case MYSQL -> select.setFetchSize(FETCHED_KEYS);
        case SQLITE -> {}
      }
      pages(
          select,
          -1,
          row -> {
            check.run();
            long id = row.getLong(1);
            continuity.next(id);
            visitor.row(
                id, row.getBytes(2), row.getLong(3), row.getLong(4), row.getLong(5), row.getInt(6));
            return true;
          });
    }
    continuity.end(head.revision());
  }

  /** Fills a page with the changes made since the caller's last known head. */
  public Changes changes(Head known, ChangesPage page) throws SQLException, LogException {
    try (PreparedStatement select = sql.prepare(connection, RenderedStatement.ROWS_AFTER)) {
      pages(select, RowId.last(known.revision()), row -> page.add(Columns.row(row)));
    }
    return page.full() ? page.endEarly() : page.end(metaAfter(known));
  }

  /** Reads the meta rows that have changed since the caller's last known head. */
  public List<MetaRow> metaAfter(Head known) throws SQLException {
    List<MetaRow> changed = new ArrayList<>();
    meta(changed::add, RenderedStatement.META_AFTER, known.position());
    return changed;
  }

  /** Reads the meta rows that haven't been removed, sorted by bucket and id. */
  public void liveMeta(Consumer<MetaRow> rows) throws SQLException {
    meta(rows, RenderedStatement.LIVE_META);
  }

  /** Implements {@link LogScans#bareRows}. */
  public List<@Nullable BareRow> bareRows(long[] ids) throws SQLException {
    Map<Long, BareRow> rows = new HashMap<>();
    if (ids.length > 0) {
      String list = LongStream.of(ids).mapToObj(Long::toString).collect(Collectors.joining(","));
      String query = sql.text(RenderedStatement.BARE_ROWS);
      int parameter = query.lastIndexOf('?');
      try (Statement select = connection.createStatement();
          ResultSet result =
              select.executeQuery(
                  query.substring(0, parameter) + list + query.substring(parameter + 1))) {
        while (result.next()) {
          rows.put(result.getLong(1), Columns.bareRow(result));
        }
      }
    }
    List<@Nullable BareRow> found = new ArrayList<>();
    LongStream.of(ids).forEach(id -> found.add(rows.get(id)));
    return found;
  }

  private void meta(Consumer<MetaRow> rows, RenderedStatement query, long... values)
      throws SQLException {
    try (PreparedStatement select = sql.prepare(connection, query, values);
        ResultSet result = select.executeQuery()) {
      while (result.next()) {
        rows.accept(Columns.meta(result));
      }
    }
  }

  /**
   * Reads all rows after an id, by repeating a query whose first parameter is that id until it
   * returns no row.
   */
  private static void pages(PreparedStatement select, long after, RowReader reader)
      throws SQLException, LogException {
    long last = after;
    for (boolean more = true; more; ) {
      more = false;
      select.setLong(1, last);
      try (ResultSet result = select.executeQuery()) {
        while (result.next()) {
          if (!reader.take(result)) {
            return;
          }
          more = true;
          last = result.getLong(1);
        }
      }
    }
  }
}
