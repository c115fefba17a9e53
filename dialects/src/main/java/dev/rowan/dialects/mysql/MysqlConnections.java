package dev.rowan.dialects.mysql;

import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.server.ServerConnections;
import dev.rowan.dialects.server.SocketGroups;
import java.sql.Connection;
import java.sql.SQLException;
import org.mariadb.jdbc.Configuration;

/** The pooled connections to MySQL or MariaDB. Thread safe. */
final class MysqlConnections extends ServerConnections {
  MysqlConnections(MysqlDatabase database, HikariDataSource pool) {
    super(database, pool, () -> {});
  }

  /**
   * {@inheritDoc}
   *
   * <p>Transactions are started inside a multi-statement packet, where the pool can't see them. The
   * pool could therefore hand out a connection that still has an open transaction.
   */
  @Override
  protected boolean isUsableAfter(LogException failure, Connection connection) {
    // Keep the connection if the disk is full. Every append fails in that state, so discarding a
    // connection each time would leave none for reads.
    return failure instanceof LogException.Full && MysqlAppend.resetAfterBatch(connection);
  }

  /** {@inheritDoc} The driver opens another connection to send a KILL statement. */
  @Override
  protected void cancel(Connection connection) throws SQLException {
    connection.abort(Runnable::run);
  }

  /** {@inheritDoc} The driver's own methods wait until the running call has returned. */
  @Override
  protected void disconnect(Connection connection) throws SQLException {
    Configuration config =
        connection.unwrap(org.mariadb.jdbc.Connection.class).getContext().getConf();
    SocketGroups.closeAll(config.nonMappedOptions().getProperty(SocketGroups.PROPERTY));
  }
}
