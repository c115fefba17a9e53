package dev.rowan.dialects.server;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.CommitLog;
import java.time.Duration;
import javax.sql.DataSource;

/** Opens an instance's connection pool. */
final class Pool {
  /**
   * The number of connections for appending and for reading the head, in addition to the readers'
   * connections.
   */
  static final int RESERVED = 3;

  /** The base size of the pool. Each long-running call temporarily adds a connection. */
  static final int CONNECTIONS = RESERVED + CommitLog.READERS_MAX;

  /** The extra connections for the two threads that read the history, if the store keeps one. */
  static final int HISTORY_CONNECTIONS = 2;

  /** How long a call waits for a connection before it fails. */
  private static final Duration CONNECTION_WAIT = Duration.ofSeconds(3);

  /** The timeout for validating an idle connection. */
  private static final Duration VALIDATION_TIMEOUT = Duration.ofSeconds(1);

  /** How often an idle connection is tested, so that neither a firewall nor the server drops it. */
  private static final Duration KEEPALIVE = Duration.ofMinutes(1);

  private Pool() {}

  /** Creates the pool without opening any connections yet. */
  static HikariDataSource open(DataSource source, int connectionsMax) {
    HikariConfig config = new HikariConfig();
    config.setPoolName("rowan-database");
    config.setDataSource(source);
    config.setMaximumPoolSize(Math.min(CONNECTIONS, connectionsMax));
    // Keep no idle connections, because they would count towards the limits of the server or its
    // pooler.
    config.setMinimumIdle(0);
    config.setConnectionTimeout(CONNECTION_WAIT.toMillis());
    config.setValidationTimeout(VALIDATION_TIMEOUT.toMillis());
    config.setKeepaliveTime(KEEPALIVE.toMillis());
    config.setInitializationFailTimeout(-1);
    return new HikariDataSource(config);
  }
}
