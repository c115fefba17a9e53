package dev.rowan.dialects.mysql;

import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.Columns;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.FoundRows;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.server.CountedRows;
import dev.rowan.dialects.server.ServerReads;
import dev.rowan.dialects.sql.RenderedStatement;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The queries that read the log in MySQL and MariaDB. */
final class MysqlReads extends ServerReads {
  /**
   * The maximum number of ids per query. It is small because the server sends a query's whole
   * result, even if it exceeds the caller's size limit.
   */
  private static final int IDS_MAX = 64;

  /**
   * The number of rows that the driver buffers at a time. Without a limit, it buffers the whole
   * result.
   */
  private static final int FETCHED_ROWS = 8;

  private static final String HEAD_AND_TOKEN =
      HEAD
          + ", @@global.read_only, @@innodb_read_only, (SELECT token FROM head WHERE position = ?)"
          + ", s.schema_version, "
          + MysqlHosts.FINGERPRINT
          + " FROM store s, (SELECT * FROM head ORDER BY position DESC LIMIT 1) h";

  private static final String ROW =
      "SELECT id, `key`, create_revision, version, lease, value FROM log";

  /** Acquires metadata locks. It reads no row, so the next query takes the snapshot. */
  private static final String LOCK_TABLES = "DO (SELECT 1 FROM store, head, log, meta WHERE FALSE)";

  private static final String BEGIN_SNAPSHOT =
      "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ;START TRANSACTION;" + LOCK_TABLES;

  /** Counts the rows that {@link RenderedStatement#ROWS_AFTER} selects. */
  private static final String COUNT_ROWS_AFTER =
      "SELECT COUNT(*) FROM (SELECT id FROM log WHERE id > ? LIMIT "
          + RenderedStatement.VALUE_ROWS
          + ") l";

  private final MysqlLag lag;
  private final String fewChangesSql;

  MysqlReads(MysqlDatabase database, MysqlLag lag) {
    super(database);
    this.lag = lag;
    this.fewChangesSql =
        String.join(
            ";",
            HEAD_AND_TOKEN,
            database.sql().text(RenderedStatement.ROWS_AFTER),
            COUNT_ROWS_AFTER,
            database.sql().text(RenderedStatement.META_AFTER),
            database.sql().text(RenderedStatement.COUNT_META_AFTER),
            database.sql().text(RenderedStatement.HEADS_AFTER));
  }

  @Override
  protected Snapshot headOfAnyServer(Connection connection, @Nullable Long position)
      throws SQLException, LogException {
    try (PreparedStatement select = connection.prepareStatement(HEAD_AND_TOKEN)) {
      select.setObject(1, position);
      try (ResultSet result = select.executeQuery()) {
        return snapshotOfPrimary(connection, result);
      }
    }
  }

  private Snapshot snapshotOfPrimary(Connection connection, ResultSet result)
      throws SQLException, LogException {
    if (!result.next()) {
      throw noHead();
    }
    if (MysqlSettings.isOn(result.getString(8)) || MysqlSettings.isOn(result.getString(9))) {
      throw MysqlErrors.readOnly();
    }
    noteVersion(connection, result.getInt(11));
    return snapshot(result, 1, result.getObject(10, Long.class), result.getLong(12));
  }

  /**
   * {@inheritDoc} Except on Galera, a few changes take only one round trip, because an append
   * conflicts if another instance commits while this one is reading.
   */
  @Override
  protected Changes changesSince(Connection connection, Head known, int rowsMax)
      throws SQLException, LogException {
    long newest = Math.max(known.position(), lag.newest());
    String sql = BEGIN_SNAPSHOT + ";" + fewChangesSql + ";ROLLBACK";
    Changes few =
        MysqlSettings.isGalera(connection)
            ? noChanges(known, newest, head(connection).head())
            : fewChanges(connection, sql, known, newest, rowsMax);
    return few == null ? changesInPages(connection, known, rowsMax) : few;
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
   * Reads changes in the transaction of the {@link MysqlWriteLock}, or returns null if that needs
   * more than one packet. Another connection could queue behind a defragmentation that is itself
   * waiting for the lock.
   */
  @Nullable Changes fewChangesUnderLock(Connection locked, Head known, int rowsMax)
      throws SQLException, LogException {
    long newest = Math.max(known.position(), lag.newest());
    return MysqlSettings.isGalera(locked)
        ? null
        : fewChanges(locked, LOCK_TABLES + ";" + fewChangesSql, known, newest, rowsMax);
  }

  /**
   * Reads a page of changes in one packet, or returns null if the page needs more rows.
   *
   * @param sql the packet, whose first statement must not be a query
   */
  private @Nullable Changes fewChanges(
      Connection connection, String sql, Head known, long newest, int rowsMax)
      throws SQLException, LogException {
    long position = known.position();
    long lastId = RowId.last(known.revision());
    try (PreparedStatement packet = connection.prepareStatement(sql)) {
      long[] parameters = {position, lastId, lastId, position, position, position};
      for (int i = 0; i < parameters.length; i++) {
        packet.setLong(i + 1, parameters[i]);
      }
      packet.execute();
      Snapshot now = snapshotOfPrimary(connection, nextResult(packet));
      checkServer(now.fingerprint());
      Changes none = noChanges(known, newest, now.head());
      return none != null ? none : fill(now.pageAfter(known, rowsMax), packet, known.clusterId());
    }
  }

  private static @Nullable Changes fill(ChangesPage page, Statement packet, long clusterId)
      throws SQLException, LogException {
    int rows = 0;
    for (ResultSet result = nextResult(packet); result.next(); rows++) {
      if (!page.full()) {
        var _ = page.add(Columns.row(result));
      }
    }
    CountedRows.compare("log", rows, nextCount(packet));
    if (page.full()) {
      return page.endEarly();
    }
    if (rows == RenderedStatement.VALUE_ROWS) {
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

  /** Closes the packet's current result, and returns the result of its next query. */
  private static ResultSet nextResult(Statement packet) throws SQLException {
    while (!packet.getMoreResults()) {
      if (packet.getUpdateCount() == -1) {
        throw new SQLException("the server did not return the results of all statements");
      }
    }
    return packet.getResultSet();
  }

  private static long nextCount(Statement packet) throws SQLException {
    ResultSet result = nextResult(packet);
    result.next();
    return result.getLong(1);
  }

  @Override
  protected FoundRows rows(Connection connection, long[] ids, long bytesMax) throws SQLException {
    FoundRows found = new FoundRows(ids, bytesMax);
    for (int from = 0; from < ids.length && !found.tooLarge(); from += IDS_MAX) {
      String some =
          Arrays.stream(ids, from, Math.min(ids.length, from + IDS_MAX))
              .mapToObj(Long::toString)
              .collect(Collectors.joining(","));
      try (PreparedStatement select =
          connection.prepareStatement(ROW + " WHERE id IN (" + some + ")")) {
        select.setFetchSize(FETCHED_ROWS);
        try (ResultSet result = select.executeQuery()) {
          found.addAll(result);
        }
      }
    }
    return found;
  }

  @Override
  protected void beginSnapshot(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(BEGIN_SNAPSHOT);
    }
  }

  @Override
  protected void endSnapshot(Connection connection) throws SQLException {
    rollBack(connection);
  }

  static void rollBack(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("ROLLBACK");
    }
  }
}
