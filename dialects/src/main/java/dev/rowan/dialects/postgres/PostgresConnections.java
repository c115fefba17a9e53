package dev.rowan.dialects.postgres;

import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.server.ServerConnections;
import java.sql.Connection;
import java.sql.SQLException;
import org.postgresql.PGConnection;

/** The connections to a PostgreSQL server. Thread-safe. */
final class PostgresConnections extends ServerConnections {
  PostgresConnections(PostgresDatabase database, HikariDataSource pool, Runnable renewal) {
    super(database, pool, renewal);
  }

  /** {@inheritDoc} A busy server notices a closed connection only when it sends the result. */
  @Override
  protected void cancel(Connection connection) throws SQLException {
    connection.unwrap(PGConnection.class).cancelQuery();
  }

  @Override
  protected void disconnect(Connection connection) {
    PostgresDatabase.abortConnection(connection);
  }
}
