package dev.rowan.dialects.postgres;

import dev.rowan.dialects.server.ServerSource;
import java.net.InetAddress;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGProperty;
import org.postgresql.util.PSQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes connections to a PostgreSQL server, each with the current password. Any thread. */
final class PostgresSource extends ServerSource {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresSource.class);

  /** The value of {@link PGProperty#TARGET_SERVER_TYPE} that this class implements itself. */
  private static final String PRIMARY = "primary";

  /** The endpoint's option for the session's time zone. At the login, the driver sends Java's. */
  private static final String TIME_ZONE = "timezone";

  private final PostgresHosts hosts;
  private final PostgresLogin login;
  private final @Nullable String timeZone;
  private final boolean takesWrites;
  private final Use use;

  /**
   * The purpose of a connection.
   *
   * @param standby whether it may lead to a standby
   * @param silenceMax time without a byte from the server after which a call fails
   * @param settings statements that run on each new connection, unless the server doesn't support
   *     them
   */
  record Use(boolean standby, Duration silenceMax, List<String> settings) {
    /** For a pooler, which would give the connection to other clients with these settings. */
    Use withoutSettings() {
      return new Use(standby, silenceMax, List.of());
    }
  }

  /**
   * @param properties the driver's, by its names, and Rowan's own
   */
  PostgresSource(PostgresHosts hosts, String database, Map<String, String> properties, Use use) {
    this.hosts = hosts;
    this.use = use;
    Properties all = new Properties();
    all.putAll(properties);
    this.timeZone = (String) all.remove(TIME_ZONE);
    this.takesWrites = all.remove(PGProperty.TARGET_SERVER_TYPE.getName(), PRIMARY);
    this.login = new PostgresLogin(database, all);
  }

  @Override
  public Connection getConnection() throws SQLException {
    return hosts.connect(this::connect);
  }

  private Connection connect(String host, @Nullable InetAddress address) throws SQLException {
    Connection connection = login.at(PostgresHost.parse(host), address);
    try (Statement statement = connection.createStatement()) {
      checkServes(statement, host);
      if (timeZone != null) {
        setTimeZone(connection, timeZone);
      }
      for (String setting : use.settings()) {
        set(statement, setting);
      }
      return connection;
    } catch (SQLException e) {
      PostgresDatabase.cut(connection, false);
      throw e;
    }
  }

  /** A pooler keeps this setting for each client. */
  private static void setTimeZone(Connection connection, String zone) throws SQLException {
    try (PreparedStatement statement =
        connection.prepareStatement("SELECT set_config('TimeZone', ?, false)")) {
      statement.setString(1, zone);
      statement.execute();
    }
  }

  /** Queries the server itself. A pooler may still report the state of an earlier login. */
  private void checkServes(Statement statement, String host) throws SQLException {
    try (ResultSet result =
        statement.executeQuery(
            "SELECT pg_is_in_recovery(), current_setting('transaction_read_only')::boolean")) {
      result.next();
      boolean standby = result.getBoolean(1) && !use.standby();
      if (standby || (takesWrites && result.getBoolean(2))) {
        throw new SQLException(host + " takes no writes", PostgresErrors.READ_ONLY);
      }
    }
  }

  /** Runs a statement that sets something, unless the server doesn't support it. */
  static void set(Statement statement, String setting) throws SQLException {
    try {
      statement.execute(setting);
    } catch (PSQLException e) {
      if (e.getServerErrorMessage() == null) {
        throw e;
      }
      LOG.atDebug().addKeyValue("error", e.getMessage()).log("the server lacks a setting");
    }
  }

  /** A stop doesn't wait for connections that are being made. */
  @Override
  public int getLoginTimeout() {
    return 0;
  }
}
