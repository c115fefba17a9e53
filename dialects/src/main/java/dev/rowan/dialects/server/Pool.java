package dev.rowan.dialects.server;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.CommitLog;
import java.time.Duration;
import javax.sql.DataSource;

/** Opens an instance's pool of connections. */
final class Pool {
  /** The connections besides those of the readers: they append, and read the head. */
  static final int RESERVED = 3;

  /** Each long call adds one. */
  static final int CONNECTIONS = RESERVED + CommitLog.READERS_MAX;

  /** Two threads read the history, if the store has one. */
  static final int HISTORY_CONNECTIONS = 2;

  /** Time after which a call without a connection fails. */
  private static final Duration CONNECTION_WAIT = Duration.ofSeconds(3);

  /** Time that the test of an unused connection may take. */
  private static final Duration TEST_MAX = Duration.ofSeconds(1);

  /** How often an unused connection is tested, so that neither firewall nor server drops it. */
  private static final Duration KEEPALIVE = Duration.ofMinutes(1);

  /** HikariCP's name for {@link #UNTESTED}, which it reads once. */
  private static final String UNTESTED_MILLIS = "com.zaxxer.hikari.aliveBypassWindowMs";

  /**
   * Time after its last use in which a connection is given out without a test. With HikariCP's
   * default of 500 ms, an idle instance would query the server twice as often.
   */
  private static final Duration UNTESTED = Duration.ofSeconds(5);

  private Pool() {}

  /** Doesn't connect yet. */
  static HikariDataSource open(DataSource source, int connectionsMax) {
    HikariConfig config = new HikariConfig();
    config.setPoolName("rowan-database");
    config.setDataSource(source);
    config.setMaximumPoolSize(Math.min(CONNECTIONS, connectionsMax));
    // Connections that nobody needs would count towards the limits of the server or its pooler.
    config.setMinimumIdle(0);
    config.setConnectionTimeout(CONNECTION_WAIT.toMillis());
    config.setValidationTimeout(TEST_MAX.toMillis());
    config.setKeepaliveTime(KEEPALIVE.toMillis());
    config.setInitializationFailTimeout(-1);
    return start(config);
  }

  /**
   * HikariCP reads this setting only from the JVM's properties, which an embedding program shares.
   */
  private static synchronized HikariDataSource start(HikariConfig config) {
    String before = System.setProperty(UNTESTED_MILLIS, Long.toString(UNTESTED.toMillis()));
    try {
      return new HikariDataSource(config);
    } finally {
      if (before == null) {
        System.clearProperty(UNTESTED_MILLIS);
      } else {
        System.setProperty(UNTESTED_MILLIS, before);
      }
    }
  }
}
