package dev.rowan.dialects.postgres;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.server.Append;
import dev.rowan.dialects.server.AppendConflict;
import dev.rowan.dialects.server.ServerReads;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.stream.Collectors;

/**
 * Builds and runs the statements that write to the log. Each one takes a single round trip,
 * including its commit, even for an append that releases the write lock.
 *
 * <p>An append inserts the next position into the head table. If two instances both expect position
 * 7, both try to insert position 8, and the primary key lets only one succeed. The other waits for
 * the first to commit and then inserts neither the head nor any rows, because the statement selects
 * the rows only if the head was inserted.
 */
final class PostgresAppend {
  /**
   * Enables warnings, in case they are turned off for the database role. If a commit's wait for
   * synchronous standbys is cancelled, the server reports that only as a warning.
   */
  private static final String WARN = "set_config('client_min_messages', 'warning', true)";

  /** The settings of a transaction that a client waits for, as one column. */
  private static final String SETTINGS =
      "concat(" + WARN + ", " + PostgresDatabase.DURABLE_TRANSACTION + ")";

  private static final String APPEND =
      """
      WITH moved AS (
        INSERT INTO {head} (position, revision, compact_revision, token)
        SELECT h.position + 1, ?, ?, ? FROM {head} h
        WHERE h.position = ? AND h.token = ? AND ? IN (0, %s)
        ON CONFLICT (position) DO NOTHING
        RETURNING position
      ), appended AS (
        INSERT INTO {log} (id, key, create_revision, version, lease, value)
        %s CROSS JOIN moved
      )
      """
          .formatted(PostgresHosts.FINGERPRINT, PostgresParameters.ROWS);

  static final String REPLACE_META =
      "ON CONFLICT (bucket, id) DO UPDATE SET blob = EXCLUDED.blob, position = EXCLUDED.position";

  private static final String META =
      """
      , changed AS (
        INSERT INTO {meta} (bucket, id, blob, position)
        SELECT m.*, moved.position + ? FROM moved, unnest(?::text[], ?::bytea[], ?::bytea[]) m
        %s
      )
      """
          .formatted(REPLACE_META);

  private static final String TIME =
      """
      , timed AS (
        INSERT INTO {moment} (revision, time_ms)
        SELECT ?, greatest(?, (SELECT max(time_ms) FROM {moment})) FROM moved
        ON CONFLICT (revision) DO NOTHING
      )
      """;

  private static final String UNKNOWN_TIME =
      """
      , timed AS (
        INSERT INTO {moment} (revision, time_ms)
        SELECT ?, 0 FROM moved WHERE 0 <
          (SELECT time_ms FROM {moment} ORDER BY revision DESC LIMIT 1)
        ON CONFLICT (revision) DO NOTHING
      )
      """;

  private static final String LATER_HEADS =
      """
      , later AS (
        INSERT INTO {head} (position, revision, compact_revision, token)
        SELECT l.* FROM moved, unnest(?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[]) l
      )
      """;

  private static final String SKIP =
      ", skipped AS (UPDATE {store} SET pruned_revision = ? FROM moved)";

  private static final String SKIP_HISTORY =
      """
      , kept AS (
        UPDATE {history_state} h SET pruned_revision = ? FROM moved, {store} s
        WHERE h.pruned_revision >= s.pruned_revision
      )
      """;

  private static final String COUNT = " SELECT count(*), " + SETTINGS;

  /**
   * Locks a row so that the commit waits for the standbys. A row lock writes to the WAL but leaves
   * no dead row. It also blocks other sessions that run this statement, so that waiting commits
   * don't pile up while a standby is down.
   */
  private static final String AWAIT_STANDBYS =
      "SELECT %s, %s FROM {head} h ORDER BY position DESC LIMIT 1 FOR NO KEY UPDATE"
          .formatted(PostgresHosts.FINGERPRINT, SETTINGS);

  private static final String VERDICT =
      "SELECT (SELECT token FROM {head} WHERE position = ?), h.position, %s FROM {head} h"
              .formatted(PostgresHosts.FINGERPRINT)
          + " ORDER BY position DESC LIMIT 1";

  /**
   * The pruning statement. Its parameters are the highest pruned revision, the number of batches
   * whose heads are retained, the row ids, and the row limit (twice). With a join, or without the
   * lower bound on the meta rows, the planner would scan whole tables.
   */
  private static final String PRUNE_TEMPLATE =
      """
      WITH noted AS (
        UPDATE {store} SET
          pruned_revision = greatest(pruned_revision, %s),
          forgotten_position = greatest(forgotten_position,
            (SELECT max(position) FROM {head}) - %s)
        RETURNING forgotten_position
      ), pruned AS (
        DELETE FROM {log} WHERE id = ANY (%s)
      ), trimmed AS (
        DELETE FROM {head} WHERE position = ANY (ARRAY(
          SELECT position FROM {head} WHERE position <= (SELECT forgotten_position FROM noted)
          ORDER BY position LIMIT %s))
      )
      DELETE FROM {meta} WHERE blob IS NULL AND ctid = ANY (ARRAY(
        SELECT ctid FROM {meta}
        WHERE position BETWEEN 0 AND (SELECT forgotten_position FROM noted) AND blob IS NULL
        LIMIT %s))
      """;

  private static final String PRUNE = PRUNE_TEMPLATE.formatted("?", "?", "?", "?", "?");

  private PostgresAppend() {}

  /**
   * Appends a batch.
   *
   * @param withTime whether to store the batch's timestamp
   * @return false, with nothing changed, if the head or the server was not the expected one
   */
  static boolean append(
      Connection connection,
      PostgresSchema schema,
      Append append,
      boolean withTime,
      boolean hasHistory,
      PostgresWriteLock writeLock)
      throws SQLException {
    Batch batch = append.batch();
    var sql = new StringBuilder(APPEND);
    PostgresParameters parameters =
        new PostgresParameters()
            .numbers(batch.revision(), batch.compactRevision(), batch.token())
            .numbers(batch.expectedPosition(), batch.expectedToken(), append.fingerprint())
            .rows(batch.rows());
    if (!batch.meta().isEmpty()) {
      sql.append(META);
      parameters.numbers(append.laterHeads().size()).meta(batch.meta());
    }
    if (withTime && batch.timeMillis() == Batch.UNKNOWN_TIME) {
      sql.append(UNKNOWN_TIME);
      parameters.numbers(batch.rows().getFirst().revision());
    } else if (withTime) {
      sql.append(TIME);
      parameters.numbers(batch.rows().getFirst().revision(), batch.timeMillis());
    }
    if (!append.laterHeads().isEmpty()) {
      sql.append(LATER_HEADS);
      parameters.heads(append.laterHeads());
    }
    if (append.skipsRevisions()) {
      sql.append(SKIP);
      parameters.numbers(batch.revision());
    }
    if (append.skipsRevisions() && hasHistory) {
      sql.append(SKIP_HISTORY);
      parameters.numbers(batch.revision());
    }
    sql.append(COUNT).append(", ").append(writeLock.isFreeSql()).append(" FROM moved");
    try (PreparedStatement insert = committing(connection, schema, sql.toString())) {
      parameters.bind(insert);
      try (ResultSet result = commit(insert)) {
        result.next();
        writeLock.noteAppend(result.getBoolean(3));
        return result.getLong(1) == 1;
      }
    }
  }

  /**
   * Prepares a statement that also commits. If the write lock is held, a transaction is open, so
   * COMMIT is sent in the same round trip.
   */
  private static PreparedStatement committing(
      Connection connection, PostgresSchema schema, String sql) throws SQLException {
    return connection.prepareStatement(
        schema.qualify(connection.getAutoCommit() ? sql : sql + "; COMMIT"));
  }

  /** Runs a statement prepared by {@link #committing}. */
  private static ResultSet commit(PreparedStatement statement) throws SQLException {
    statement.execute();
    PostgresErrors.checkReplicated(statement);
    return statement.getResultSet();
  }

  /**
   * Waits until the synchronous standbys have received every visible commit. A commit can be
   * visible but not replicated if a crash or a cancellation interrupted its wait. This method makes
   * a new commit, whose wait also covers all earlier commits.
   *
   * @return the server's fingerprint
   */
  static long awaitStandbys(Connection connection, PostgresSchema schema) throws SQLException {
    try (PreparedStatement lock = committing(connection, schema, AWAIT_STANDBYS);
        ResultSet result = commit(lock)) {
      return result.next() ? result.getLong(1) : 0;
    }
  }

  static AppendConflict verdict(Connection connection, PostgresSchema schema, long position)
      throws SQLException, LogException {
    try (PreparedStatement select = connection.prepareStatement(schema.qualify(VERDICT))) {
      select.setLong(1, position);
      try (ResultSet result = select.executeQuery()) {
        if (!result.next()) {
          throw ServerReads.noHead();
        }
        return new AppendConflict(
            null, result.getObject(1, Long.class), result.getLong(2), result.getLong(3));
      }
    }
  }

  /** Deletes the given rows, and the heads and meta row tombstones of old batches. */
  static void prune(Connection connection, PostgresSchema schema, long[] ids) throws SQLException {
    try (PreparedStatement prune = connection.prepareStatement(schema.qualify(PRUNE))) {
      new PostgresParameters()
          .numbers(RowId.newestRevision(ids), CommitLog.BATCHES_REMEMBERED)
          .array(ids)
          .numbers(LogMaintenance.PRUNE_ROWS_MAX, LogMaintenance.PRUNE_ROWS_MAX)
          .bind(prune);
      prune.executeUpdate();
    }
  }

  /**
   * Returns the pruning statement with its parameters inlined, for use in a multi-statement
   * transaction.
   */
  static String pruning(PostgresSchema schema, long[] ids) {
    String all = Arrays.stream(ids).mapToObj(Long::toString).collect(Collectors.joining(","));
    return schema
        .qualify(PRUNE_TEMPLATE)
        .formatted(
            RowId.newestRevision(ids),
            CommitLog.BATCHES_REMEMBERED,
            "'{" + all + "}'::bigint[]",
            LogMaintenance.PRUNE_ROWS_MAX,
            LogMaintenance.PRUNE_ROWS_MAX);
  }
}
