package dev.rowan.dialects.server;

import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections to a server through the interface that the pool and Flyway require.
 * Thread-safe.
 */
public abstract class ServerDataSource implements DataSource {
  @Override
  public final Connection getConnection(String user, String password) throws SQLException {
    throw new SQLFeatureNotSupportedException("the credentials come from the endpoint");
  }

  /**
   * Ignores the pool's timeout, which is meant for a single host, because a login may have to try
   * all hosts.
   */
  @Override
  public final void setLoginTimeout(int seconds) {}

  /**
   * Returns 0 so that the pool closes promptly. The pool waits up to this long for a pending login,
   * even if the server hangs.
   */
  @Override
  public final int getLoginTimeout() {
    return 0;
  }

  @Override
  public final @Nullable PrintWriter getLogWriter() {
    return null;
  }

  @Override
  public final void setLogWriter(PrintWriter out) throws SQLException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public final Logger getParentLogger() throws SQLFeatureNotSupportedException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public final <T> T unwrap(Class<T> type) throws SQLException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public final boolean isWrapperFor(Class<?> type) {
    return false;
  }
}
