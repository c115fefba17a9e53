package dev.rowan.dialects.mysql;

import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.FoundRows;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.server.ServerReads;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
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

  private final MysqlLag lag;

  MysqlReads(MysqlDatabase database, MysqlLag lag) {
    super(database);
    this.lag = lag;
  }

  @Override
  protected Snapshot headOfAnyServer(Connection connection, @Nullable Long position)
      throws SQLException, LogException {
    try (PreparedStatement select = connection.prepareStatement(HEAD_AND_TOKEN)) {
      select.setObject(1, position);
      try (ResultSet result = select.executeQuery()) {
        if (!result.next()) {
          throw noHead();
        }
        if (MysqlSettings.isOn(result.getString(8)) || MysqlSettings.isOn(result.getString(9))) {
          throw MysqlErrors.readOnly();
        }
        noteVersion(connection, result.getInt(11));
        return snapshot(result, 1, result.getObject(10, Long.class), result.getLong(12));
      }
    }
  }

  @Override
  protected Changes changesSince(Connection connection, Head known, int rowsMax)
      throws SQLException, LogException {
    long newest = Math.max(known.position(), lag.newest());
    Head now = head(connection).head();
    lag.check(newest, now.position());
    ChangesPage.checkOrder(known, now);
    return now.position() == known.position()
        ? new Changes(now, List.of(), List.of(), false)
        : changesInPages(connection, known, rowsMax);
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
      statement.execute(
          "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ;"
              + "START TRANSACTION WITH CONSISTENT SNAPSHOT");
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
