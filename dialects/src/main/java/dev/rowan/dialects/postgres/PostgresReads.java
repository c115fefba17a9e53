package dev.rowan.dialects.postgres;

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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The PostgreSQL-specific queries for reading the log. */
final class PostgresReads extends ServerReads {
  static final String HEAD_AND_ROLE =
      HEAD
          + ", pg_is_in_recovery(), s.schema_version, "
          + PostgresHosts.FINGERPRINT
          + " AS fingerprint, current_setting('synchronous_standby_names') <> '' AS synchronous"
          + " FROM {store} s, (SELECT *, tableoid FROM {head} ORDER BY position DESC LIMIT 1) h";

  static final String TOKEN_AT = "(SELECT token FROM {head} WHERE position = ?)";

  private static final String ROWS =
      "SELECT id, key, create_revision, version, lease, value FROM {log} WHERE id = ANY (?)";

  /**
   * Selects rows until the total size of their values exceeds a limit. The row that exceeds it has
   * no value, and is recognized by its total. The limit is needed because the driver buffers the
   * entire result in memory. The server can determine a value's length without reading the value.
   */
  private static final String ROWS_UP_TO_BYTES =
      "SELECT id, key, create_revision, version, lease, CASE WHEN total <= ? THEN value END, total"
          + " FROM (SELECT *, sum(coalesce(octet_length(value), 0))"
          + " OVER (ROWS UNBOUNDED PRECEDING) AS total FROM ("
          + ROWS
          + ") found) counted WHERE total - coalesce(octet_length(value), 0) <= ?";

  /** The last statement is the first query, so it takes the snapshot. */
  private static final String BEGIN_SNAPSHOT =
      "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY; SET LOCAL statement_timeout = 0;"
          + " LOCK TABLE {store}, {head}, {log}, {meta} IN ACCESS SHARE MODE; "
          + PostgresDatabase.NO_LIMITS_IN_TRANSACTION;

  private final PostgresSchema schema;

  /** Whether the server had synchronous standbys at the time of the last read. */
  private volatile boolean synchronous;

  PostgresReads(PostgresDatabase database) {
    super(database);
    this.schema = database.schema();
  }

  @Override
  protected Snapshot headOfAnyServer(Connection connection, @Nullable Long position)
      throws SQLException, LogException {
    Long token = position == null ? null : tokenAt(connection, position);
    try (PreparedStatement select = prepare(connection, HEAD_AND_ROLE);
        ResultSet result = select.executeQuery()) {
      if (!result.next()) {
        throw noHead();
      }
      noteVersion(connection, result.getInt(9));
      synchronous = result.getBoolean(11);
      return snapshotOfPrimary(result, 1, token, result.getLong(10));
    }
  }

  private PreparedStatement prepare(Connection connection, String statement) throws SQLException {
    return connection.prepareStatement(schema.qualify(statement));
  }

  private @Nullable Long tokenAt(Connection connection, long position) throws SQLException {
    try (PreparedStatement select = prepare(connection, "SELECT " + TOKEN_AT)) {
      select.setLong(1, position);
      try (ResultSet result = select.executeQuery()) {
        result.next();
        return result.getObject(1, Long.class);
      }
    }
  }

  /**
   * Reads the head and the pruning progress from the first eight columns of {@link #HEAD_AND_ROLE},
   * which start at column {@code first} of the result.
   */
  static Snapshot snapshotOfPrimary(
      ResultSet result, int first, @Nullable Long tokenThere, long fingerprint)
      throws SQLException, LogException.Unavailable {
    if (result.getBoolean(first + 7)) {
      throw new LogException.Unavailable(
          "the server is a standby; Rowan needs the primary",
          new SQLException("the server is in recovery", PostgresErrors.READ_ONLY));
    }
    return snapshot(result, first, tokenThere, fingerprint);
  }

  @Override
  protected Changes changesSince(
      Connection connection, Head known, int rowsMax, @Nullable Consumer<LogRow> overflow)
      throws SQLException, LogException {
    PostgresChanges.Found found;
    try (PreparedStatement select =
        connection.prepareStatement(schema.qualify(PostgresChanges.CHANGES_SINCE))) {
      PostgresChanges.bind(select, known, rowsMax);
      try (ResultSet result = select.executeQuery()) {
        found = PostgresChanges.read(result, known.clusterId());
      }
    }
    Changes page = page(found, known, rowsMax);
    return page != null
        ? page
        : changesThrough(connection, known, found.rows().getFirst().revision(), overflow);
  }

  /**
   * Verifies that the result came from the expected server, then calls {@link
   * PostgresChanges.Found#page}.
   */
  @Nullable Changes page(PostgresChanges.Found found, Head known, int rowsMax) throws LogException {
    checkServer(found.snapshot().fingerprint());
    synchronous = found.synchronous();
    return found.page(known, rowsMax);
  }

  boolean hasSynchronousStandbys() {
    return synchronous;
  }

  @Override
  protected FoundRows rows(Connection connection, long[] ids, long bytesMax) throws SQLException {
    FoundRows found = new FoundRows(ids, bytesMax);
    boolean limited = bytesMax < Long.MAX_VALUE;
    try (PreparedStatement select = prepare(connection, limited ? ROWS_UP_TO_BYTES : ROWS)) {
      select.setObject(limited ? 2 : 1, ids);
      if (limited) {
        select.setLong(1, bytesMax);
        select.setLong(3, bytesMax);
      }
      try (ResultSet result = select.executeQuery()) {
        while (result.next()) {
          if (limited && result.getLong(7) > bytesMax) {
            found.markTooLarge();
          } else {
            found.add(result);
          }
        }
      }
    }
    return found;
  }

  @Override
  protected void beginSnapshot(Connection connection) throws SQLException {
    connection.setAutoCommit(false);
    try (Statement statement = connection.createStatement()) {
      statement.execute(schema.qualify(BEGIN_SNAPSHOT));
    }
  }

  /** Closes the snapshot's transaction. After an error, the pool does this instead. */
  @Override
  protected void endSnapshot(Connection connection) throws SQLException {
    connection.rollback();
    connection.setAutoCommit(true);
  }
}
