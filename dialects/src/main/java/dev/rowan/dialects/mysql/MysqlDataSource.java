package dev.rowan.dialects.mysql;

import dev.rowan.dialects.server.Hosts;
import dev.rowan.dialects.server.PasswordFile;
import dev.rowan.dialects.server.ServerDataSource;
import dev.rowan.dialects.server.SocketGroups;
import dev.rowan.dialects.server.UnsupportedProduct;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.Driver;
import org.mariadb.jdbc.HostAddress;

/**
 * Opens connections to a MySQL or MariaDB server, using the current password for each one. Thread
 * safe.
 */
final class MysqlDataSource extends ServerDataSource {

  private static final int WRONG_PASSWORD = 1045;

  /**
   * The codes of permanent errors in a SET statement: a syntax error, an unknown variable, the
   * wrong scope, missing privileges, or an invalid value.
   */
  private static final Set<Integer> BAD_VARIABLE =
      Set.of(1054, 1064, 1193, 1227, 1228, 1229, 1231, 1232, 1238, 1298, 1621, 1649);

  private final Hosts hosts;
  private final String database;
  private final Properties properties;

  /**
   * @param properties the driver's properties under the driver's names, and {@link
   *     PasswordFile#OPTION}
   */
  MysqlDataSource(Hosts hosts, String database, Properties properties) {
    this.hosts = hosts;
    this.database = database;
    this.properties = properties;
  }

  /** Returns a data source for the same hosts, with no database selected. */
  MysqlDataSource withoutDatabase() {
    return new MysqlDataSource(hosts, "", properties);
  }

  /** Returns a data source for the same hosts, with one property changed. */
  MysqlDataSource with(String property, String value) {
    Properties other = new Properties();
    other.putAll(properties);
    other.put(property, value);
    return new MysqlDataSource(hosts, database, other);
  }

  /** {@inheritDoc} Connects to a replica if no host accepts writes. */
  @Override
  public Connection getConnection() throws SQLException {
    return hosts.connect(this::connect).connection();
  }

  Hosts.Session connect(Hosts.Address address) throws SQLException {
    Connection connection = login(address);
    try {
      UnsupportedProduct.check(connection.getMetaData().getDatabaseProductVersion());
      MysqlSettings settings = MysqlSettings.of(connection);
      settings.makeConsistent(connection);
      return new Hosts.Session(connection, settings.acceptsWrites());
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /**
   * Logs in. If the password came from a file and is rejected, retries once, because the file may
   * have changed or may contain trailing spaces.
   */
  private Connection login(Hosts.Address address) throws SQLException {
    String first = password();
    try {
      return login(address, first);
    } catch (SQLException e) {
      String now = MysqlErrors.code(e) == WRONG_PASSWORD ? password() : null;
      String next = now != null && now.equals(first) ? now.stripTrailing() : now;
      if (next == null || next.equals(first)) {
        throw e;
      }
      return login(address, next);
    }
  }

  /**
   * Returns the current content of the password file, or null if the endpoint doesn't specify one.
   */
  private @Nullable String password() throws SQLException {
    String file = properties.getProperty(PasswordFile.OPTION);
    try {
      return file == null ? null : new PasswordFile(Path.of(file)).read();
    } catch (IOException e) {
      throw new SQLException(e.getMessage(), e);
    }
  }

  private Connection login(Hosts.Address address, @Nullable String password) throws SQLException {
    String host = address.host();
    Properties all = new Properties();
    all.putAll(properties);
    if (password != null) {
      all.put("password", password);
    }
    all.put(SocketGroups.PROPERTY, SocketGroups.subgroup(address.socketGroup(), UUID.randomUUID()));
    boolean socket = host.startsWith("/");
    if (socket) {
      all.put("socketFactory", MysqlSockets.class.getName());
      all.put(MysqlSockets.TARGET, host);
      // This option makes the driver send the password in the form that MySQL expects on a Unix
      // socket.
      all.put("localSocket", host);
    } else if (address.ip() != null && !all.containsKey("socketFactory")) {
      all.put("socketFactory", MysqlSockets.class.getName());
      all.put(MysqlSockets.TARGET, address.ip().getHostAddress());
    }
    String name = URLEncoder.encode(database, StandardCharsets.UTF_8).replace("+", "%20");
    String server = socket ? "localhost" : MysqlTls.hostForDriver(host, address.ip(), all);
    String url = "jdbc:mariadb://" + server + "/" + name;
    try {
      Configuration config = Objects.requireNonNull(Configuration.parse(url, all));
      if (socket) {
        // Replace the addresses, because the driver would otherwise open the socket itself, without
        // timeouts.
        config.addresses().replaceAll(each -> HostAddress.from("localhost", each.port, true));
      }
      return Driver.connect(config);
    } catch (SQLException e) {
      throw explain(e);
    }
  }

  /**
   * Extends a driver error with the name of the connection parameter that caused it. The new
   * exception has no cause, so that it isn't mistaken for a transient outage.
   */
  private SQLException explain(SQLException e) {
    String message = String.valueOf(e.getMessage());
    if (properties.containsKey("sessionVariables")
        && e.getCause() instanceof SQLException cause
        && BAD_VARIABLE.contains(cause.getErrorCode())) {
      return new SQLException(
          "the server rejects a session variable that the endpoint sets; correct or "
              + "remove it: "
              + message);
    }
    if (message.contains("restrictedAuth")) {
      return new SQLException(
          message
              + " (the endpoint's allowNativePasswords, allowCleartextPasswords or restrictedAuth"
              + " forbids it)");
    }
    if (message.contains("RSA public key is not available")) {
      return new SQLException(
          "without TLS, logging in as this user needs the server's public key: use TLS, "
              + "or remove allowPublicKeyRetrieval=false from the endpoint");
    }
    if (message.contains("ssl not enabled in the server")) {
      return new SQLException(
          "the server offers no TLS, but the endpoint's tls, sslmode or CA file, or one "
              + "of kine's flags, requires it; enable TLS on the server");
    }
    return e;
  }
}
