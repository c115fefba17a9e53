package dev.rowan.dialects.postgres;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The turn to append: a lock that the appending transaction holds. The server grants it in the
 * order of requests, and takes it from an instance that stands still. The query for the lock also
 * returns what the others appended, and the commit releases it, so a turn takes two round trips.
 * Used by one thread.
 */
final class PostgresTurn {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresTurn.class);

  /** Idle time after which the server ends the session that has the turn. */
  private static final Duration HELD_MAX = Duration.ofSeconds(2);

  private final PostgresConnections connections;
  private final PostgresSchema schema;
  private final PostgresChanges.Search take;
  private @Nullable Connection held;

  PostgresTurn(PostgresConnections connections, PostgresSchema schema) {
    this.connections = connections;
    this.schema = schema;
    // At this level, the query after the lock sees everything that was committed before.
    this.take =
        new PostgresChanges.Search(
            "SET TRANSACTION ISOLATION LEVEL READ COMMITTED",
            "SET LOCAL lock_timeout = " + SharedLog.TURN_WAIT_MAX.toMillis(),
            "SET LOCAL idle_in_transaction_session_timeout = " + HELD_MAX.toMillis(),
            "SELECT pg_advisory_xact_lock(" + schema.turnLock() + ")",
            // The append waits for locks like any other.
            "SET LOCAL lock_timeout TO DEFAULT");
  }

  /** Waits for the turn. Returns what followed a head at that moment; null if there is no turn. */
  PostgresChanges.@Nullable Found take(Head known, int rowsMax) {
    try {
      Connection connection = connections.take("taking a turn in");
      held = connection;
      connection.setAutoCommit(false);
      return take.find(connection, schema, known, rowsMax);
    } catch (SQLException e) {
      return without(new LogException.Unavailable("taking a turn: " + e.getMessage(), e));
    } catch (LogException e) {
      return without(e);
    }
  }

  private PostgresChanges.@Nullable Found without(LogException e) {
    LOG.atDebug().addKeyValue("error", e.getMessage()).log("appending without a turn");
    end();
    connections.failed(e);
    return null;
  }

  /** Returns the connection that has the turn, if there is one. The caller has to close it. */
  @Nullable Connection claim() {
    Connection connection = held;
    held = null;
    return connection;
  }

  void end() {
    Connection connection = claim();
    if (connection != null) {
      try (connection) {
        connection.rollback();
        connection.setAutoCommit(true);
      } catch (SQLException e) {
        // The server has ended the session, or will.
        LOG.atDebug().addKeyValue("error", e.getMessage()).log("a turn ended by itself");
      }
    }
  }
}
