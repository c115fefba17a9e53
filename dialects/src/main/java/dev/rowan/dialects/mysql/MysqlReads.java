package dev.rowan.dialects.mysql;

import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.Columns;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.Places;
import dev.rowan.dialects.RevisionLog.Changes;
import dev.rowan.dialects.server.ServerReads;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The queries of MySQL and MariaDB that read the log. */
final class MysqlReads extends ServerReads {
  /** Ids of one query. */
  private static final int IDS_MAX = 1_000;

  private static final String HEAD_AND_TOKEN =
      HEAD
          + ", @@global.read_only, @@innodb_read_only, (SELECT token FROM {head} WHERE position = ?)"
          + ", s.schema_version"
          + FROM_HEAD;

  private final MysqlLag lag;

  MysqlReads(MysqlDatabase database, MysqlLag lag) {
    super(database, "bucket", "LENGTH");
    this.lag = lag;
  }

  @Override
  protected Snapshot head(Connection connection, @Nullable Long position)
      throws SQLException, LogException {
    try (PreparedStatement select = prepare(connection, HEAD_AND_TOKEN)) {
      select.setObject(1, position);
      try (ResultSet result = select.executeQuery()) {
        if (!result.next()) {
          throw noHead();
        }
        if (MysqlSettings.isOn(result.getString(8)) || MysqlSettings.isOn(result.getString(9))) {
          throw MysqlErrors.readOnly();
        }
        noteVersion(connection, result.getInt(11));
        return snapshot(result, 1, result.getObject(10, Long.class));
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
  protected @Nullable LogRow[] rows(Connection connection, long[] ids)
      throws SQLException, LogException {
    long known = lag.newest();
    @Nullable LogRow[] found = find(connection, ids);
    if (Arrays.stream(found).noneMatch(Objects::isNull)) {
      return found;
    }
    // The missing rows are pruned, or this server hasn't applied them yet and its head is refused.
    lag.check(known, head(connection).head().position());
    return find(connection, ids);
  }

  private @Nullable LogRow[] find(Connection connection, long[] ids) throws SQLException {
    @Nullable LogRow[] found = new @Nullable LogRow[ids.length];
    Places places = new Places(ids);
    for (int from = 0; from < ids.length; from += IDS_MAX) {
      String some =
          Arrays.stream(ids, from, Math.min(ids.length, from + IDS_MAX))
              .mapToObj(Long::toString)
              .collect(Collectors.joining(","));
      try (PreparedStatement select = prepare(connection, ROW + " WHERE id IN (" + some + ")");
          ResultSet result = select.executeQuery()) {
        while (result.next()) {
          places.put(Columns.row(result), found);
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
