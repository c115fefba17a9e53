package dev.rowan.dialects.mysql;

import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.FoundRows;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.server.ServerReads;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The queries that read the log in MySQL and MariaDB. */
final class MysqlReads extends ServerReads {
  /**
   * The number of rows that the driver buffers at a time. Without a limit, it buffers the whole
   * result.
   */
  static final int FETCHED_ROWS = 8;

  static final String HEAD_AND_TOKEN =
      HEAD
          + ", @@global.read_only, @@innodb_read_only, (SELECT token FROM head WHERE position = ?)"
          + ", s.schema_version, "
          + MysqlHosts.FINGERPRINT
          + " FROM store s, (SELECT * FROM head ORDER BY position DESC LIMIT 1) h";

  static final String ROW = "SELECT id, `key`, create_revision, version, lease, value FROM log";

  /** Acquires metadata locks. It reads no row, so the next query takes the snapshot. */
  static final String LOCK_TABLES = "DO (SELECT 1 FROM store, head, log, meta WHERE FALSE)";

  static final String BEGIN_SNAPSHOT =
      "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ;START TRANSACTION;" + LOCK_TABLES;

  private final MysqlChanges changes;

  MysqlReads(MysqlDatabase database, MysqlLag lag) {
    super(database);
    this.changes = new MysqlChanges(this, database.sql(), lag);
  }

  @Override
  protected Snapshot headOfAnyServer(Connection connection, @Nullable Long position)
      throws SQLException, LogException {
    try (PreparedStatement select = connection.prepareStatement(HEAD_AND_TOKEN)) {
      select.setObject(1, position);
      try (ResultSet result = select.executeQuery()) {
        HeadRow head = headOfPrimary(result);
        noteVersion(connection, head.schemaVersion);
        return head.snapshot;
      }
    }
  }

  /** The result of {@link #HEAD_AND_TOKEN}. */
  record HeadRow(Snapshot snapshot, int schemaVersion) {}

  static HeadRow headOfPrimary(ResultSet result) throws SQLException, LogException {
    if (!result.next()) {
      throw noHead();
    }
    if (MysqlSettings.isOn(result.getString(8)) || MysqlSettings.isOn(result.getString(9))) {
      throw MysqlErrors.readOnly();
    }
    return new HeadRow(
        snapshot(result, 1, result.getObject(10, Long.class), result.getLong(12)),
        result.getInt(11));
  }

  MysqlChanges changes() {
    return changes;
  }

  @Override
  protected Changes changesSince(
      Connection connection, Head known, int rowsMax, @Nullable Consumer<LogRow> overflow)
      throws SQLException, LogException {
    Changes few = changes.inOneRoundTrip(connection, known, rowsMax);
    return few != null
        ? few
        : changesInTransaction(
            connection,
            known,
            rowsMax,
            overflow,
            (page, _) -> {
              changes.fill(connection, known, page);
              return !page.full();
            });
  }

  @Override
  protected FoundRows rows(Connection connection, long[] ids, long bytesMax) throws SQLException {
    FoundRows found = new FoundRows(ids, bytesMax);
    RowLimit limit = new RowLimit(Math.min(bytesMax, ChangesPage.BYTES_MAX));
    int from = 0;
    while (from < ids.length && !found.tooLarge()) {
      int to = Math.min(ids.length, from + limit.rows());
      String some =
          Arrays.stream(ids, from, to).mapToObj(Long::toString).collect(Collectors.joining(","));
      try (PreparedStatement select =
          connection.prepareStatement(ROW + " WHERE id IN (" + some + ")")) {
        select.setFetchSize(FETCHED_ROWS);
        try (ResultSet result = select.executeQuery()) {
          found.addAll(result);
        }
      }
      from = to;
      limit.received(to, found.bytes());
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
