package dev.rowan.dialects.postgres;

import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.server.ServerConnections;
import java.sql.Connection;
import java.time.Duration;
import java.util.Set;

/** The connections to a PostgreSQL server. Thread-safe. */
final class PostgresConnections extends ServerConnections {
  /**
   * The time limit for cancelling statements during shutdown. The total time can be up to twice as
   * long, because a cancellation may start just before the limit.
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
