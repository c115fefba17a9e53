package dev.rowan.dialects.postgres;

import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.server.ServerConnections;
import java.sql.Connection;
import java.time.Duration;
import java.util.Set;

/** The connections to a PostgreSQL server. Thread-safe. */
final class PostgresConnections extends ServerConnections {
  /**
   * The time limit for cancelling statements during shutdown. A cancellation that starts just
   * before the limit can double the total time.
   */
  private static final Duration CANCELLING_MAX = Duration.ofSeconds(1);

  PostgresConnections(PostgresDatabase database, HikariDataSource pool, Runnable renewal) {
    super(database, pool, renewal);
  }

  @Override
  protected void abort(Set<Connection> calls) {
    long end = System.nanoTime() + CANCELLING_MAX.toNanos();
    for (Connection connection : calls) {
      PostgresDatabase.abortConnection(connection, System.nanoTime() - end < 0);
    }
  }
}
