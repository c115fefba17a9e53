package dev.rowan.dialects.postgres;

import dev.rowan.dialects.server.Hosts;
import dev.rowan.dialects.server.PasswordFile;
import dev.rowan.dialects.server.SocketGroups;
import dev.rowan.dialects.server.UnixSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;
import org.postgresql.PGProperty;
import org.postgresql.util.GT;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLState;

/**
 * Logs in to a PostgreSQL server at one of its addresses, using the current password. Thread-safe.
 */
final class PostgresLogin {
  private static final Driver DRIVER = new Driver();

  private static final String WRONG_PASSWORD = "28P01";

  /**
   * The SQLSTATE that the driver reports when it refuses to connect, for example because the server
   * has no TLS.
   */
  private static final String REJECTED = "08004";

  private final String database;
  private final Properties properties;

  /**
   * @param value the password, or null if the endpoint contains it or none is needed
   * @param missing the reason why a {@link PassFile} provided no password, which is reported only
   *     if the server requires one
   */
  private record Password(@Nullable String value, String missing) {}

  PostgresLogin(String database, Properties properties) {
    this.database = database;
    this.properties = properties;
  }

  /**
   * Connects to the address. If the server rejects a password from a file, retries once, because
   * the file may have changed or may contain trailing spaces.
   */
  Connection connectTo(Hosts.Address address) throws SQLException {
    PostgresHost host = PostgresHost.parse(address.host());
    Password first = password(host);
    try {
      return connect(host, address, first.value());
    } catch (SQLException e) {
      String now = PostgresErrors.state(e).equals(WRONG_PASSWORD) ? password(host).value() : null;
      String next = now != null && now.equals(first.value()) ? now.stripTrailing() : now;
      if (next == null || next.isEmpty() || next.equals(first.value())) {
        throw explain(e, host, first.missing());
      }
      return connect(host, address, next);
    }
  }

  private Password password(PostgresHost host) throws SQLException {
    String single = properties.getProperty(PasswordFile.OPTION);
    String table = properties.getProperty(PassFile.OPTION);
    try {
      if (single != null) {
        return new Password(new PasswordFile(Path.of(single)).read(), "");
      }
      if (table == null) {
        return new Password(null, "");
      }
      String user = properties.getProperty("user", System.getProperty("user.name"));
      return new Password(new PassFile(Path.of(table)).password(host, database, user), "");
    } catch (IOException e) {
      if (single != null) {
        throw new SQLException(e.getMessage(), e);
      }
      // Pass an empty password, because otherwise the driver would look for a password file itself.
      return new Password("", String.valueOf(e.getMessage()));
    }
  }

  private Connection connect(PostgresHost host, Hosts.Address address, @Nullable String password)
      throws SQLException {
    Properties all = new Properties();
    all.putAll(properties);
    if (password != null) {
      PGProperty.PASSWORD.set(all, password);
    }
    String target = target(host, address.ip());
    if (target != null && !properties.containsKey(PGProperty.SOCKET_FACTORY.getName())) {
      PGProperty.SOCKET_FACTORY.set(all, PostgresSockets.class.getName());
      PGProperty.SOCKET_FACTORY_ARG.set(all, target);
      all.put(SocketGroups.PROPERTY, address.socketGroup());
    }
    if (host.isSocket()) {
      // PostgreSQL doesn't support encryption on Unix sockets.
      PGProperty.SSL_MODE.set(all, "disable");
    }
    String server = host.isSocket() ? "localhost:" + host.portOrDefault() : host.toString();
    String name = URLEncoder.encode(database, StandardCharsets.UTF_8);
    Connection connection = DRIVER.connect("jdbc:postgresql://" + server + "/" + name, all);
    if (connection == null) {
      throw new PSQLException("the driver rejects the host name", PSQLState.INVALID_NAME);
    }
    return connection;
  }

  /** Returns the argument for {@link PostgresSockets}, or null if the host has no address. */
  private @Nullable String target(PostgresHost host, @Nullable InetAddress address) {
    if (host.isSocket()) {
      return host.socket();
    }
    for (String fixed : properties.getProperty(PostgresSockets.ADDRESSES, "").split(",", -1)) {
      if (fixed.startsWith(host + "=")) {
        return fixed.substring(fixed.lastIndexOf('=') + 1);
      }
    }
    return address == null ? null : address.getHostAddress();
  }

  /** Extends the driver's error message with the setting or file that caused the error. */
  private SQLException explain(SQLException e, PostgresHost host, String missingPassword) {
    if (e.getCause() instanceof UnixSocket.WrongPeer peer) {
      // The cause is omitted because it would make the error look like an outage.
      return new SQLException(peer.getMessage(), REJECTED);
    }
    if (host.isSocket() && e.getCause() instanceof IOException failure) {
      return new SQLException(failure.getMessage(), e.getSQLState(), e);
    }
    String hint = PostgresErrors.state(e).equals(REJECTED) ? hint(e, missingPassword) : "";
    return hint.isEmpty() ? e : new SQLException(e.getMessage() + " (" + hint + ")", REJECTED, e);
  }

  private String hint(SQLException e, String missingPassword) {
    String message = String.valueOf(e.getMessage());
    // The driver translates this message into the language of an embedding application.
    if (message.contains(GT.tr("The server does not support SSL."))) {
      return ("sslmode=%s (from the endpoint, kine's flags or PGSSLMODE) requires TLS: enable it "
              + "on the server")
          .formatted(PGProperty.SSL_MODE.getOrDefault(properties));
    }
    if (message.contains("requireAuth")) {
      return "require_auth or PGREQUIREAUTH is %s: change the method in the server's pg_hba.conf"
          .formatted(PGProperty.REQUIRE_AUTH.getOrDefault(properties));
    }
    if (message.contains("hannel binding") || message.contains("hannel Binding")) {
      return "channel_binding or PGCHANNELBINDING is set to require: the server needs TLS and "
          + "scram-sha-256";
    }
    if (message.contains("GSS Enc")) {
      return "gssencmode or PGGSSENCMODE is set to require: enable GSSAPI on the server";
    }
    return message.contains("password") ? missingPassword : "";
  }
}
