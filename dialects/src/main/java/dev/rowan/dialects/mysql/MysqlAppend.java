package dev.rowan.dialects.mysql;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.server.Append;
import dev.rowan.dialects.server.AppendConflict;
import dev.rowan.dialects.server.AppendTimeout;
import dev.rowan.dialects.server.ServerReads.Snapshot;
import dev.rowan.dialects.sql.RenderedStatement;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds and runs the statements that write to the log. All statements of a transaction are sent in
 * one packet, and the server stops at the first one that fails. A transaction therefore takes one
 * round trip, and no lock is held while waiting for the network.
 *
 * <p>An append inserts the next position into the head table. If two instances both expect position
 * 7, both try to insert position 8, and the primary key lets only one succeed. The other waits for
 * the first to commit, and is then rejected as a duplicate. If there is no head at position 7 with
 * the expected token, the next position is NULL, which is also rejected. In both cases the server
 * skips the remaining statements. The same check rejects an append on a replica, which would
 * otherwise let privileged users write.
 *
 * <p>A batch that is too large for one packet is split into several, and only the last one commits.
 * The same applies to every batch on {@linkplain MysqlSettings#isGalera Galera}.
 */
final class MysqlAppend {
  /**
   * A condition that is false if {@code read_only} is set. It is needed because the server doesn't
   * enforce that setting for privileged users. Depending on the server, the value is a number or a
   * word.
   */
  private static final String IS_WRITABLE = "CAST(@@global.read_only AS CHAR) IN ('0', 'OFF')";

  private static final String HEAD =
      "INSERT INTO head (position, revision, compact_revision, token)"
          + " SELECT MAX(h.position) + 1, ?, ?, ? FROM head h WHERE h.position = ? AND h.token = ?"
          + (" AND ? IN (0, " + MysqlHosts.FINGERPRINT + ") AND ")
          + IS_WRITABLE;

  /**
   * Inserts nothing, but fails if the log table is locked or not writable. It is needed because the
   * store treats any successful append as the end of an outage.
   */
  private static final String NO_ROWS =
      "INSERT INTO log (id, `key`, create_revision, version, lease, value)"
          + " SELECT 0, '', 0, 0, 0, '' FROM DUAL WHERE FALSE";

  private static final String VERDICT =
      "SELECT (SELECT token FROM head WHERE position = ?),"
          + " (SELECT token FROM head WHERE position = ?), (SELECT MAX(position) FROM head), "
          + IS_WRITABLE
          + ", "
          + MysqlHosts.FINGERPRINT;

  /**
   * How long a transaction may be idle in the middle of a batch before the server rolls it back.
   */
  static final Duration BATCH_IDLE_TIMEOUT = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(MysqlAppend.class);

  private final MysqlDatabase database;

  MysqlAppend(MysqlDatabase database) {
    this.database = database;
  }

  /**
   * Appends a batch. Returns false, without changing anything, if the head was not the expected
   * one. A transaction may still be open after a false result or an exception.
   *
   * @param withTime whether to store the batch's timestamp
   * @param operation a description of the operation, for error messages
   */
  boolean append(
      Connection connection, Append append, boolean withTime, boolean hasHistory, String operation)
      throws LogException {
    MysqlPackets packets;
    boolean locked;
    try {
      packets = new MysqlPackets(database.packetBytesMax(), MysqlSettings.isGalera(connection));
      // If this connection holds the write lock, the transaction has already started.
      locked = !connection.getAutoCommit();
    } catch (SQLException e) {
      throw database.errors().translate(e, operation);
    }
    if (!locked) {
      packets.add("START TRANSACTION");
    }
    addBatch(packets, append, withTime, hasHistory);
    packets.add("COMMIT");
    if (locked) {
      return sendAndReset(connection, packets, operation);
    }
    return packets.needsSeveralPackets()
        ? appendInSeveralPackets(connection, packets, operation)
        : send(connection, packets, operation);
  }

  private void addBatch(MysqlPackets packets, Append append, boolean withTime, boolean hasHistory)
      throws LogException.Rejected {
    Batch batch = append.batch();
    if (AppendTimeout.isLarge(batch)) {
      packets.liftTimeLimit();
    }
    packets.add(
        HEAD,
        batch.revision(),
        batch.compactRevision(),
        batch.token(),
        batch.expectedPosition(),
        batch.expectedToken(),
        append.fingerprint());
    for (Head head : append.laterHeads()) {
      packets.add(head);
    }
    if (append.skipsRevisions()) {
      if (hasHistory) {
        packets.add(database.sql().text(RenderedStatement.SKIP_HISTORY), batch.revision());
      }
      packets.add(database.sql().text(RenderedStatement.RAISE_PRUNED), batch.revision());
    }
    if (withTime) {
      addTime(packets, batch.rows().getFirst().revision(), batch.timeMillis());
    }
    if (batch.rows().isEmpty()) {
      packets.add(NO_ROWS);
    }
    for (LogRow row : batch.rows()) {
      packets.add(row);
    }
    for (MetaRow row : batch.meta()) {
      packets.add(row, batch.expectedPosition() + 1 + append.laterHeads().size());
    }
  }

  /**
   * Appends a batch that spans several packets. Its locks block other instances between packets. A
   * short idle timeout therefore makes the server release them if this process stalls.
   */
  private boolean appendInSeveralPackets(
      Connection connection, MysqlPackets packets, String operation) throws LogException {
    try {
      MysqlDatabase.setIdleTimeout(connection, BATCH_IDLE_TIMEOUT);
    } catch (SQLException e) {
      throw database.errors().translate(e, operation);
    }
    return sendAndReset(connection, packets, operation);
  }

  private boolean sendAndReset(Connection connection, MysqlPackets packets, String operation)
      throws LogException {
    boolean appended = send(connection, packets, operation);
    // The result is ignored because the batch is committed either way. If the connection was lost,
    // its next user will notice.
    var _ = resetAfterBatch(connection);
    return appended;
  }

  /** Rolls back any open transaction, and restores autocommit mode and the idle timeout. */
  static void reset(Connection connection) throws SQLException {
    MysqlReads.rollBack(connection);
    connection.setAutoCommit(true);
    MysqlDatabase.setIdleTimeout(connection, MysqlDatabase.IDLE_TIMEOUT);
  }

  /** Calls {@link #reset}, and returns whether it succeeded. */
  static boolean resetAfterBatch(Connection connection) {
    try {
      reset(connection);
      return true;
    } catch (SQLException e) {
      LOG.atDebug().addKeyValue("error", e.getMessage()).log("a connection was lost after a batch");
      return false;
    }
  }

  private boolean send(Connection connection, MysqlPackets packets, String operation)
      throws LogException {
    try {
      packets.sendAllButTheLast(connection);
    } catch (SQLException e) {
      LogException failure = database.errors().translateAppend(e, operation);
      // The outcome is known, because only the last packet commits.
      boolean unknown = failure instanceof LogException.UnknownOutcome;
      return rejected(e, unknown ? database.errors().translate(e, operation) : failure);
    }
    try {
      packets.sendTheLast(connection);
    } catch (SQLException e) {
      return rejected(e, database.errors().translateAppend(e, operation));
    }
    return true;
  }

  private static boolean rejected(SQLException e, LogException otherwise) throws LogException {
    return switch (MysqlErrors.code(e)) {
      case MysqlErrors.DUPLICATE, MysqlErrors.NULL_REFUSED -> false;
      default -> throw otherwise;
    };
  }

  /**
   * Reads the tokens at the batch's expected position and the next one, to find out why the batch
   * was rejected.
   *
   * @throws LogException.Unavailable if the server is read-only. The result would then be
   *     inconclusive, because the next primary may not have the batch
   */
  static AppendConflict verdict(Connection connection, Batch batch)
      throws SQLException, LogException.Unavailable {
    try (PreparedStatement select = connection.prepareStatement(VERDICT)) {
      select.setLong(1, batch.expectedPosition());
      select.setLong(2, batch.expectedPosition() + 1);
      try (ResultSet result = select.executeQuery()) {
        result.next();
        if (!result.getBoolean(4)) {
          throw MysqlErrors.readOnly();
        }
        return new AppendConflict(
            result.getObject(1, Long.class),
            result.getObject(2, Long.class),
            result.getLong(3),
            result.getLong(5));
      }
    }
  }

  private void addTime(MysqlPackets packets, long revision, long timeMillis) {
    if (timeMillis == Batch.UNKNOWN_TIME) {
      packets.add(database.sql().text(RenderedStatement.UNKNOWN_MOMENT), revision);
    } else {
      packets.add(database.sql().text(RenderedStatement.MOMENT), revision, timeMillis);
    }
  }

  /**
   * Returns statements that delete the given rows, and the heads and meta row tombstones of old
   * batches. The position that separates old batches from recent ones is read beforehand, because a
   * subquery in the DELETE would take locks that block appends.
   */
  static List<String> pruning(Snapshot now, long[] ids) {
    long forgotten =
        Math.max(now.forgottenPosition(), now.head().position() - CommitLog.BATCHES_REMEMBERED);
    long pruned = RowId.newestRevision(ids);
    String limit = " LIMIT " + LogMaintenance.PRUNE_ROWS_MAX;
    List<String> statements = new ArrayList<>();
    statements.add(
        "UPDATE store SET pruned_revision = GREATEST(pruned_revision, %s),".formatted(pruned)
            + " forgotten_position = GREATEST(forgotten_position, %s)".formatted(forgotten));
    if (ids.length > 0) {
      String all = Arrays.stream(ids).mapToObj(Long::toString).collect(Collectors.joining(","));
      statements.add("DELETE FROM log WHERE id IN (" + all + ")");
    }
    String old = " WHERE position <= " + forgotten;
    statements.add("DELETE FROM head" + old + " ORDER BY position" + limit);
    statements.add("DELETE FROM meta" + old + " AND `blob` IS NULL" + limit);
    return statements;
  }

  /** Runs statements in one transaction, which takes one packet except on Galera. */
  static void transact(Connection connection, List<String> statements) throws SQLException {
    try (Statement all = connection.createStatement()) {
      if (!MysqlSettings.isGalera(connection)) {
        all.execute("START TRANSACTION;" + String.join(";", statements) + ";COMMIT");
        return;
      }
      MysqlDatabase.setIdleTimeout(connection, BATCH_IDLE_TIMEOUT);
      all.execute("START TRANSACTION");
      for (String statement : statements) {
        all.execute(statement);
      }
      all.execute("COMMIT");
      var _ = resetAfterBatch(connection);
    }
  }
}
