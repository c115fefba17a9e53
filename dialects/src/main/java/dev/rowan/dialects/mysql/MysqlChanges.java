package dev.rowan.dialects.mysql;

import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.Columns;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.server.CountedRows;
import dev.rowan.dialects.server.ServerReads.Snapshot;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the changes after a known head. It uses a single packet if possible, because an append
 * conflicts if another instance commits while this one is reading. Thread-safe.
 *
 * <p>The packet's results are streamed, and the driver can mistake an unread result for the
 * response to the next statement. No other statement may therefore run before all results have been
 * read, and the caller must not reuse a connection after a failure that leaves results unread.
 */
final class MysqlChanges {
  private static final String ROWS_AFTER = MysqlReads.ROW + " WHERE id > ? ORDER BY id LIMIT ?";

  private static final String COUNT_ROWS_AFTER =
      "SELECT COUNT(*) FROM (SELECT id FROM log WHERE id > ? LIMIT ?) l";

  private final MysqlReads reads;
  private final MysqlLag lag;
  private final String queries;
  private final RowLimit limit = new RowLimit(ChangesPage.BYTES_MAX);

  /** The number of rows that a query returned, and the ID of the last one. */
  private record Received(int rows, long lastId) {}

  MysqlChanges(MysqlReads reads, Sql sql, MysqlLag lag) {
    this.reads = reads;
    this.lag = lag;
    this.queries =
        String.join(
            ";",
            MysqlReads.HEAD_AND_TOKEN,
            ROWS_AFTER,
            COUNT_ROWS_AFTER,
            sql.text(RenderedStatement.META_AFTER),
            sql.text(RenderedStatement.COUNT_META_AFTER),
            sql.text(RenderedStatement.HEADS_AFTER));
  }

  /**
   * Reads a page of changes, or returns null if that needs more than one round trip. On Galera,
   * which can abort a transaction in the middle of a packet, any change needs more than one.
   */
  @Nullable Changes inOneRoundTrip(Connection connection, Head known, int rowsMax)
      throws SQLException, LogException {
    long newest = Math.max(known.position(), lag.newest());
    String sql = MysqlReads.BEGIN_SNAPSHOT + ";" + queries + ";ROLLBACK";
    return MysqlSettings.isGalera(connection)
        ? noChanges(known, newest, reads.head(connection).head())
        : inPacket(connection, sql, known, newest, rowsMax);
  }

  /**
   * Acquires the write lock and reads changes in its transaction, or returns null if they don't fit
   * into one small packet. Another connection could queue behind a defragmentation that is itself
   * waiting for the lock.
   */
  @Nullable Changes underLock(MysqlWriteLock lock, Head known, int rowsMax)
      throws SQLException, LogException {
    long newest = Math.max(known.position(), lag.newest());
    Connection locked = lock.acquire(known, limit.rows());
    return locked == null
        ? null
        : inPacket(locked, MysqlReads.LOCK_TABLES + ";" + queries, known, newest, rowsMax);
  }

  /** Adds rows until the page is full or the log has no more. The caller provides the snapshot. */
  void fill(Connection connection, Head known, ChangesPage page) throws SQLException, LogException {
    try (PreparedStatement select = connection.prepareStatement(ROWS_AFTER)) {
      select.setFetchSize(MysqlReads.FETCHED_ROWS);
      long after = RowId.last(known.revision());
      while (!page.full()) {
        int rows = limit.rows();
        select.setLong(1, after);
        select.setInt(2, rows);
        Received received = addRows(select.executeQuery(), page);
        if (received.rows < rows) {
          return;
        }
        after = received.lastId;
      }
    }
  }

  /**
   * Checks the log's head, and returns an empty page, or null if the head has moved.
   *
   * @param newest a position that the log had reached before the head was read
   */
  private @Nullable Changes noChanges(Head known, long newest, Head now) throws LogException {
    lag.check(newest, now.position());
    ChangesPage.checkOrder(known, now);
    return now.position() == known.position()
        ? new Changes(now, List.of(), List.of(), false)
        : null;
  }

  /**
   * Reads a page of changes in one packet, or returns null if the page needs more rows.
   *
   * @param sql the packet, whose first statement must not be a query
   */
  private @Nullable Changes inPacket(
      Connection connection, String sql, Head known, long newest, int rowsMax)
      throws SQLException, LogException {
    long position = known.position();
    long lastId = RowId.last(known.revision());
    int rows = (int) Math.min(limit.rows(), (long) rowsMax + RenderedStatement.VALUE_ROWS);
    try (PreparedStatement packet = connection.prepareStatement(sql)) {
      long[] parameters = {position, lastId, rows, lastId, rows, position, position, position};
      for (int i = 0; i < parameters.length; i++) {
        packet.setLong(i + 1, parameters[i]);
      }
      packet.setFetchSize(MysqlReads.FETCHED_ROWS);
      packet.execute();
      try {
        MysqlReads.HeadRow head = MysqlReads.headOfPrimary(nextResult(packet));
        Snapshot now = head.snapshot();
        reads.checkServer(now.fingerprint());
        Changes changes = noChanges(known, newest, now.head());
        if (changes == null) {
          changes = readPage(packet, rows, now.pageAfter(known, rowsMax), known.clusterId());
        }
        discardResults(packet);
        reads.noteVersion(connection, head.schemaVersion());
        return changes;
      } catch (LogException e) {
        discardResults(packet);
        throw e;
      }
    }
  }

  private @Nullable Changes readPage(
      Statement packet, int rowLimit, ChangesPage page, long clusterId)
      throws SQLException, LogException {
    int rows = addRows(nextResult(packet), page).rows;
    CountedRows.compare("log", rows, nextCount(packet));
    if (page.full()) {
      return page.endEarly();
    }
    if (rows == rowLimit) {
      return null;
    }
    List<MetaRow> meta = new ArrayList<>();
    for (ResultSet result = nextResult(packet); result.next(); ) {
      meta.add(Columns.meta(result));
    }
    CountedRows.compare("meta", meta.size(), nextCount(packet));
    List<Head> heads = new ArrayList<>();
    for (ResultSet result = nextResult(packet); result.next(); ) {
      heads.add(Columns.head(result, 1, clusterId));
    }
    return page.end(meta).with(heads);
  }

  /** Reads a whole result, and discards the rows that don't fit into the page. */
  private Received addRows(ResultSet result, ChangesPage page) throws SQLException, LogException {
    int rows = 0;
    long bytes = 0;
    long lastId = -1;
    // After a failure, closing only the statement would buffer the remaining rows.
    try (result) {
      for (; result.next(); rows++) {
        LogRow row = Columns.row(result);
        bytes += row.key().size() + row.value().size();
        lastId = row.id();
        if (!page.full()) {
          var _ = page.add(row);
        }
      }
    }
    limit.received(rows, bytes);
    return new Received(rows, lastId);
  }

  /**
   * Skips the packet's remaining results. Otherwise the driver would buffer them, and report their
   * errors to the connection's next user.
   */
  private static void discardResults(Statement packet) throws SQLException {
    boolean more = true;
    while (more) {
      more = packet.getMoreResults() || packet.getUpdateCount() != -1;
    }
  }

  /** Closes the packet's current result, and returns the result of its next query. */
  private static ResultSet nextResult(Statement packet) throws SQLException {
    while (!packet.getMoreResults()) {
      if (packet.getUpdateCount() == -1) {
        throw new SQLException("the server did not return the results of all statements");
      }
    }
    return packet.getResultSet();
  }

  static long nextCount(Statement packet) throws SQLException {
    ResultSet result = nextResult(packet);
    result.next();
    return result.getLong(1);
  }
}
