package dev.rowan.dialects.mysql;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.MysqlServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Provides the database server and the databases for the tests in this JVM. By default it starts a
 * new MariaDB server, or a MySQL server with {@code -Drowan.mysql}.
 *
 * <p>To use an existing server, set the environment variable {@code ROWAN_TEST_MYSQL_URL} to a URL
 * such as {@code mysql://root:secret@127.0.0.1:3306/}. The user in that URL needs all privileges.
 * The tests create and drop databases whose names start with {@code rowan_test}.
 */
final class Server {
  private static final @Nullable String GIVEN = System.getenv("ROWAN_TEST_MYSQL_URL");
  private static final boolean MYSQL = Boolean.getBoolean("rowan.mysql");
  private static final Endpoint.Mysql ENDPOINT = endpoint();
  private static final AtomicInteger DATABASES = new AtomicInteger();

  private Server() {}

  private static Endpoint.Mysql endpoint() {
    if (GIVEN != null) {
      return (Endpoint.Mysql) Endpoint.parse(GIVEN, Path.of("."));
    }
    String host =
        "127.0.0.1:" + (MYSQL ? MysqlServer.shared().port() : MariaDbServer.shared().port());
    return new Endpoint.Mysql(host, "mysql", login("root", ""));
  }

  /** Returns whether the tests started the server themselves. */
  static boolean isOwn() {
    return GIVEN == null;
  }

  static boolean isOwnMariaDb() {
    return isOwn() && !MYSQL;
  }

  static Map<String, String> login(String user, String password) {
    return Map.of(
        "user", user, "password", password, "sslMode", "allow", MysqlTls.OPTION, MysqlTls.TYPE);
  }

  static String host() {
    return ENDPOINT.hosts();
  }

  static Map<String, String> login() {
    return ENDPOINT.properties();
  }

  /** Returns the name of a database that doesn't exist. */
  static String newDatabase() {
    String fork = System.getProperty("rowan.fork", "");
    String name = "rowan_test" + fork + "_" + DATABASES.incrementAndGet();
    try {
      execute("", "DROP DATABASE IF EXISTS " + name);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
    return name;
  }

  static FailoverLog open(String database) throws LogException {
    return open(host(), database, login());
  }

  static FailoverLog open(String hosts, String database, Map<String, String> login)
      throws LogException {
    return new MysqlDatabase(hosts, database, login).openLog();
  }

  static void execute(String database, String sql) throws SQLException {
    try (Connection connection = connect(database);
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  static Connection connect(String database) throws SQLException {
    Properties properties = new Properties();
    properties.putAll(login());
    properties.put("allowMultiQueries", "true");
    return DriverManager.getConnection("jdbc:mariadb://" + host() + "/" + database, properties);
  }

  /** Runs a query that returns a single number. */
  static long number(String sql) throws SQLException {
    try (Connection connection = connect("");
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      result.next();
      return result.getLong(1);
    }
  }
}
