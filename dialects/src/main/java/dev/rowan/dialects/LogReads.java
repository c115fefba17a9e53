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
import java.util.OptionalLong;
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
    keys(row -> {
      check.run();
      long id = row.getLong(1);
      byte[] key = row.getBytes(2);
      if (key == null && sql.dialect() == Sql.Dialect.POSTGRES) {
        return false;
      }
      continuity.next(id);
      visitor.row(id, key, row.getLong(3), row.getLong(4), row.getLong(5), row.getInt(6));
      return true;
    });
    continuity.end(head.revision());
  }

  /**
   * Reads all rows without their values. On PostgreSQL, the reader must stop at a null key, where a
   * slower query continues that limits each page by its size.
   */
  private void keys(RowReader reader) throws SQLException, LogException {
    if (sql.dialect() != Sql.Dialect.POSTGRES) {
      try (PreparedStatement select = sql.prepare(connection, RenderedStatement.KEYS_AFTER)) {
        if (sql.dialect() == Sql.Dialect.MYSQL) {
          select.setFetchSize(FETCHED_KEYS);
        }
        var _ = pages(select, 1, -1, RenderedStatement.LOAD_ROWS, reader);
      }
      return;
    }
    long shortKeyBytes = KEY_BYTES_MAX / RenderedStatement.LOAD_ROWS;
    try (PreparedStatement shortKeys =
            sql.prepare(connection, RenderedStatement.SHORT_KEYS_AFTER, shortKeyBytes);
        PreparedStatement longKeys =
            sql.prepare(connection, RenderedStatement.LONG_KEYS_AFTER, -1, KEY_BYTES_MAX)) {
      OptionalLong last = pages(shortKeys, 2, -1, RenderedStatement.LOAD_ROWS, reader);
      if (last.isPresent()) {
        var _ = pages(longKeys, 1, last.getAsLong(), 1, reader);
      }
    }
  }

  /** Fills a page with the changes made since the caller's last known head. */
  public Changes changes(Head known, ChangesPage page) throws SQLException, LogException {
    try (PreparedStatement select = sql.prepare(connection, RenderedStatement.ROWS_AFTER)) {
      RowReader reader = row -> page.add(Columns.row(row));
      var _ = pages(select, 1, RowId.last(known.revision()), RenderedStatement.VALUE_ROWS, reader);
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
   * Reads all rows after an id, by repeating a query.
   *
   * @param idParameter the index of the query's parameter for that id
   * @param pageRows the minimum number of rows in every page except the last
   * @return the id after which the reader stopped, or nothing if it took all rows
   */
  private static OptionalLong pages(
      PreparedStatement select, int idParameter, long after, int pageRows, RowReader reader)
      throws SQLException, LogException {
    long last = after;
    for (int rows = pageRows; rows >= pageRows; ) {
      rows = 0;
      select.setLong(idParameter, last);
      try (ResultSet result = select.executeQuery()) {
        while (result.next()) {
          if (!reader.take(result)) {
            return OptionalLong.of(last);
          }
          rows++;
          last = result.getLong(1);
        }
      }
    }
    return OptionalLong.empty();
  }
}
