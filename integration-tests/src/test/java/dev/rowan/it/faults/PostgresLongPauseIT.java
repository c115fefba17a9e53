package dev.rowan.it.faults;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Runs the long-pause test on PostgreSQL, suspending the instance while it holds the write lock.
 */
@Suite.Databases
final class PostgresLongPauseIT extends LongPauseContract {
  /**
   * A query for the session that holds the write lock, and for its transaction's start time. The
   * lock is normally held for only a few milliseconds, so getting the same result twice means that
   * the holder is suspended.
   */
  private static final String TURN =
      "SELECT pid || ' ' || xact_start FROM pg_stat_activity JOIN pg_locks USING (pid)"
          + " WHERE locktype = 'advisory' AND granted AND state = 'idle in transaction'"
          + " AND datname = current_database()";

  @Override
  String newDatabase() {
    return PostgresServer.shared().newDatabase();
  }

  @Override
  boolean holdsLock(String endpoint) {
    try (Connection connection = PostgresServer.connect(endpoint);
        Statement statement = connection.createStatement()) {
      String before = turn(statement);
      statement.execute("SELECT pg_sleep(0.2)");
      return !before.isEmpty() && before.equals(turn(statement));
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String turn(Statement statement) throws SQLException {
    try (ResultSet result = statement.executeQuery(TURN)) {
      return result.next() ? result.getString(1) : "";
    }
  }
}
