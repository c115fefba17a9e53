package dev.rowan.dialects.postgres;

import dev.rowan.dialects.server.Hosts;
import dev.rowan.dialects.server.ServerDataSource;
import dev.rowan.dialects.server.UnsupportedProduct;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGProperty;
import org.postgresql.util.PSQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens connections to a PostgreSQL server, using the current password each time. Thread-safe. */
final class PostgresDataSource extends ServerDataSource {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresDataSource.class);

  /** The value of {@link PGProperty#TARGET_SERVER_TYPE} that Rowan implements itself. */
  static final String PRIMARY = "primary";

  /**
   * The connection parameter for the session's time zone. At login, the driver sends the JVM's time
   * zone.
   */
  private static final String TIME_ZONE = "timezone";

  private final Hosts hosts;
  private final PostgresHosts servers;
  private final PostgresLogin login;
  private final @Nullable String timeZone;
  private final Purpose use;

  /**
   * The connection settings for a particular purpose.
   *
   * @param standby whether connecting to a standby is acceptable
   * @param readTimeout how long a call may go without receiving data from the server before it
   *     fails
   * @param settings statements to run on each new connection; any that the server doesn't support
   *     are ignored
   */
  record Purpose(boolean standby, Duration readTimeout, List<String> settings) {
    /** Returns a copy without session settings, which a pooler would leak to other clients. */
    Purpose withoutSettings() {
      return new Purpose(standby, readTimeout, List.of());
    }
  }

  /**
   * @param properties the driver's properties, under the driver's names, plus Rowan's own options
   */
  PostgresDataSource(
      Hosts hosts,
      PostgresHosts servers,
      String database,
      Map<String, String> properties,
      Purpose use) {
    this.hosts = hosts;
    this.servers = servers;
    this.use = use;
    Properties all = new Properties();
    all.putAll(properties);
    this.timeZone = (String) all.remove(TIME_ZONE);
    all.remove(PGProperty.TARGET_SERVER_TYPE.getName(), PRIMARY);
    this.login = new PostgresLogin(database, all);
  }

  @Override
  public Connection getConnection() throws SQLException {
    Hosts.Session session = hosts.connect(this::connect);
    if (!session.acceptsWrites() && !use.standby()) {
      PostgresDatabase.abortConnection(session.connection());
      throw new SQLException("the server does not accept writes", PostgresErrors.READ_ONLY);
    }
    return session.connection();
  }

  Hosts.Session connect(Hosts.Address address) throws SQLException {
    // Any server will do for reading kine's table, which is all that a standby is used for.
    boolean storesLog = !use.standby();
    if (storesLog) {
      UnsupportedProduct.check(address.host());
    }
    Connection connection = login.connectTo(address);
    try (Statement statement = connection.createStatement()) {
      if (storesLog) {
        UnsupportedProduct.check(
            connection.unwrap(PGConnection.class).getParameterStatuses().toString());
      }
      boolean takesWrites = servers.acceptsWrites(connection);
      if (timeZone != null) {
        setTimeZone(connection, timeZone);
      }
      for (String setting : use.settings()) {
        set(statement, setting);
      }
      return new Hosts.Session(connection, takesWrites);
    } catch (SQLException e) {
      PostgresDatabase.abortConnection(connection);
      throw e;
    }
  }

  /**
   * Sets the session's time zone. This is safe behind a pooler, which tracks the setting per
   * client.
   */
  private static void setTimeZone(Connection connection, String zone) throws SQLException {
    try (PreparedStatement statement =
        connection.prepareStatement("SELECT set_config('TimeZone', ?, false)")) {
      statement.setString(1, zone);
      statement.execute();
    }
  }

  /**
   * Runs a statement that changes a setting, ignoring the error if the server doesn't support it.
   */
  static void set(Statement statement, String setting) throws SQLException {
    try {
      statement.execute(setting);
    } catch (PSQLException e) {
      if (e.getServerErrorMessage() == null) {
        throw e;
      }
      LOG.atDebug()
          .addKeyValue("error", e.getMessage())
          .log("the server does not support a setting");
    }
  }
}
