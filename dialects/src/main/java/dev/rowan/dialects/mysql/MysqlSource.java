package dev.rowan.dialects.mysql;

import dev.rowan.dialects.server.PasswordFile;
import dev.rowan.dialects.server.ServerSource;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.Driver;
import org.mariadb.jdbc.HostAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes connections to the endpoint's hosts. It takes the first host that accepts writes, and
 * begins with the one that did last time. Any thread.
 *
 * <p>The driver has modes for several hosts, but none checks whether a host is a replica.
 */
final class MysqlSource extends ServerSource {
  private static final Logger LOG = LoggerFactory.getLogger(MysqlSource.class);

  private static final int WRONG_PASSWORD = 1045;

  /** Errors of a SET that last: syntax, an unknown variable, its scope, rights, or its value. */
  private static final Set<Integer> BAD_VARIABLE =
      Set.of(1054, 1064, 1193, 1227, 1228, 1229, 1231, 1232, 1238, 1298, 1621, 1649);

  private final List<String> hosts;
  private final String database;
  private final Properties properties;

  /** Index of the host that worked last, shared by all sources of the endpoint. */
  private final AtomicInteger served;

  /**
   * @param hosts as in {@code h1:3306,h2,/run/mysqld/mysqld.sock}
   * @param properties by the driver's names, and {@link PasswordFile#OPTION}
   */
  MysqlSource(String hosts, String database, Properties properties) {
    this(List.of(hosts.split(",", -1)), database, properties, new AtomicInteger());
  }

  private MysqlSource(
      List<String> hosts, String database, Properties properties, AtomicInteger served) {
    this.hosts = hosts;
    this.database = database;
    this.properties = properties;
    this.served = served;
  }

  /** The same hosts, with no database selected. */
  MysqlSource withoutDatabase() {
    return new MysqlSource(hosts, "", properties, served);
  }

  /** The same hosts, with another value of a property. */
  MysqlSource with(String property, String value) {
    Properties other = new Properties();
    other.putAll(properties);
    other.put(property, value);
    return new MysqlSource(hosts, database, other, served);
  }

  /** {@inheritDoc} If no host accepts writes, it connects to a replica. */
  @Override
  public Connection getConnection() throws SQLException {
    int first = served.get();
    List<SQLException> failures = new ArrayList<>();
    Session replica = null;
    for (int i = 0; i < hosts.size(); i++) {
      int index = (first + i) % hosts.size();
      try {
        Session session = connect(hosts.get(index));
        if (session.takesWrites()) {
          serves(index);
          close(replica);
          return session.connection();
        }
        close(replica);
        replica = session;
      } catch (SQLException e) {
        failures.add(e);
      }
    }
    if (replica != null) {
      return replica.connection();
    }
    throw failures.size() == 1 ? failures.getFirst() : ofAll(failures);
  }

  private record Session(Connection connection, boolean takesWrites) {}

  private Session connect(String host) throws SQLException {
    Connection connection = login(host);
    try {
      MysqlSettings settings = MysqlSettings.of(connection);
      settings.makeConsistent(connection);
      return new Session(connection, settings.takesWrites());
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /**
   * Retries a rejected password of a file once. The file may have changed after it was read, or may
   * end with spaces that aren't part of the password.
   */
  private Connection login(String host) throws SQLException {
    String first = password();
    try {
      return login(host, first);
    } catch (SQLException e) {
      String now = MysqlErrors.code(e) == WRONG_PASSWORD ? password() : null;
      String next = now != null && now.equals(first) ? now.stripTrailing() : now;
      if (next == null || next.equals(first)) {
        throw e;
      }
      return login(host, next);
    }
  }

  /** The current password of the file; null if the endpoint names no file. */
  private @Nullable String password() throws SQLException {
    String file = properties.getProperty(PasswordFile.OPTION);
    try {
      return file == null ? null : new PasswordFile(Path.of(file)).read();
    } catch (IOException e) {
      throw new SQLException(e.getMessage(), e);
    }
  }

  private Connection login(String host, @Nullable String password) throws SQLException {
    Properties all = new Properties();
    all.putAll(properties);
    if (password != null) {
      all.put("password", password);
    }
    boolean socket = host.startsWith("/");
    if (socket) {
      all.put("socketFactory", MysqlSockets.class.getName());
      all.put(MysqlSockets.PATH, host);
      // With this option, the driver sends a password as MySQL expects it on a unix socket.
      all.put("localSocket", host);
    }
    String name = URLEncoder.encode(database, StandardCharsets.UTF_8).replace("+", "%20");
    String url = "jdbc:mariadb://" + (socket ? "localhost" : host) + "/" + name;
    try {
      Configuration config = Objects.requireNonNull(Configuration.parse(url, all));
      if (socket) {
        // Otherwise the driver would open the socket itself, without timeouts.
        config.addresses().replaceAll(address -> HostAddress.from("localhost", address.port, true));
      }
      return Driver.connect(config);
    } catch (SQLException e) {
      throw explain(e);
    }
  }

  /**
   * Names the endpoint's option that the driver's message doesn't. The result has no cause, because
   * these rejections are no outage.
   */
  private SQLException explain(SQLException e) {
    String message = String.valueOf(e.getMessage());
    if (properties.containsKey("sessionVariables")
        && e.getCause() instanceof SQLException cause
        && BAD_VARIABLE.contains(cause.getErrorCode())) {
      return new SQLException(
          "the server refuses a variable of the endpoint; correct or remove it: " + message);
    }
    if (message.contains("restrictedAuth")) {
      return new SQLException(
          message
              + " (the endpoint's allowNativePasswords, allowCleartextPasswords or restrictedAuth"
              + " forbids it)");
    }
    if (message.contains("RSA public key is not available")) {
      return new SQLException(
          "without TLS, this user's password needs the server's key: use TLS, or remove"
              + " allowPublicKeyRetrieval=false from the endpoint");
    }
    if (message.contains("ssl not enabled in the server")) {
      return new SQLException(
          "the server offers no TLS, which the endpoint's tls, sslmode or CA file, or a flag of kine"
              + " demands; enable it on the server");
    }
    return e;
  }

  private void serves(int index) {
    if (served.getAndSet(index) != index) {
      LOG.atInfo().addKeyValue("host", hosts.get(index)).log("another database host takes writes");
    }
  }

  private static void close(@Nullable Session session) throws SQLException {
    if (session != null) {
      session.connection().close();
    }
  }

  /**
   * Joins the messages of all hosts, with the first error code that a server answered. A missing
   * database comes first, because Rowan can create it.
   */
  private static SQLException ofAll(List<SQLException> failures) {
    SQLException answer =
        failures.stream()
            .filter(failure -> MysqlErrors.code(failure) != 0)
            .min(Comparator.comparing(failure -> !new MysqlErrors().isDatabaseMissing(failure)))
            .orElse(failures.getFirst());
    String messages =
        failures.stream().map(SQLException::getMessage).collect(Collectors.joining("; "));
    return new SQLException(messages, answer.getSQLState(), MysqlErrors.code(answer), answer);
  }
}
