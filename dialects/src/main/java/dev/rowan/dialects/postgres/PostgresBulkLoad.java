package dev.rowan.dialects.postgres;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.server.ServerBulkLoad;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;

/** A bulk load into PostgreSQL. */
final class PostgresBulkLoad extends ServerBulkLoad {
  private static final String ROWS =
      "INSERT INTO {log} (id, key, create_revision, version, lease, value) "
          + PostgresParameters.ROWS;

  private static final String META =
      "INSERT INTO {meta} (bucket, id, blob, position)"
          + " SELECT m.*, ? FROM unnest(?::text[], ?::bytea[], ?::bytea[]) m "
          + PostgresAppend.REPLACE_META;

  private static final String PRUNED =
      "UPDATE {store} SET pruned_revision = greatest(pruned_revision, ?)";

  private static final String HEAD =
      "INSERT INTO {head} (position, revision, compact_revision, token) VALUES (?, ?, ?, ?)"
          + " ON CONFLICT (position) DO NOTHING";

  /**
   * The timeout is long because a synchronous standby may have to write gigabytes before the commit
   * returns.
   */
  private static final Duration COMMIT_MAX = Duration.ofMinutes(10);

  private final PostgresDatabase database;
  private final String doing;

  PostgresBulkLoad(Connection connection, Head base, PostgresDatabase database)
      throws SQLException {
    super(connection, base);
    this.database = database;
    this.doing = "bulk loading " + database.name();
    connection.setAutoCommit(false);
    connection.setNetworkTimeout(Runnable::run, (int) COMMIT_MAX.toMillis());
    try (Statement statement = connection.createStatement()) {
      statement.execute(PostgresDatabase.NO_LIMITS_IN_TRANSACTION);
      statement.execute("SELECT " + PostgresDatabase.DURABLE_TRANSACTION);
    }
  }

  @Override
  protected void setIdleTimeout(Duration time) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("SET LOCAL idle_in_transaction_session_timeout = " + time.toMillis());
    }
  }

  @Override
  public void add(List<LogRow> rows, List<MetaRow> meta) throws LogException {
    try (PreparedStatement insertRows =
            connection.prepareStatement(database.schema().qualify(ROWS));
        PreparedStatement insertMeta =
            connection.prepareStatement(database.schema().qualify(META))) {
      beforeRows();
      if (!rows.isEmpty()) {
        new PostgresParameters().rows(rows).bind(insertRows);
        insertRows.executeUpdate();
      }
      if (!meta.isEmpty()) {
        new PostgresParameters().numbers(position).meta(meta).bind(insertMeta);
        insertMeta.executeUpdate();
      }
    } catch (SQLException e) {
      boolean duplicate = PostgresErrors.ROW_EXISTS.equals(e.getSQLState());
      throw duplicate ? conflict() : database.errors().translate(e, doing);
    }
  }

  @Override
  protected void commit(Head head, long prunedRevision) throws LogException {
    try (PreparedStatement notePruned =
            connection.prepareStatement(database.schema().qualify(PRUNED));
        PreparedStatement moveHead = connection.prepareStatement(database.schema().qualify(HEAD))) {
      notePruned.setLong(1, prunedRevision);
      notePruned.executeUpdate();
      moveHead.setLong(1, head.position());
      moveHead.setLong(2, head.revision());
      moveHead.setLong(3, head.compactRevision());
      moveHead.setLong(4, head.token());
      if (moveHead.executeUpdate() != 1) {
        throw conflict();
      }
    } catch (SQLException e) {
      throw database.errors().translate(e, doing);
    }
    try {
      connection.commit();
    } catch (SQLException e) {
      throw new LogException.UnknownOutcome(doing + ": " + e.getMessage(), e);
    }
  }
}
