package dev.rowan.dialects.postgres;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.harness.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** Helpers for creating and querying databases on the shared PostgreSQL test server. */
final class Server {
  private static final AtomicInteger DATABASES = new AtomicInteger();

  private static final String TEMPLATE = "migrated";
  private static boolean hasTemplate;

  private Server() {}

  static String host() {
    return "localhost:" + port();
  }

  static String newDatabase() {
    return "test" + DATABASES.incrementAndGet();
  }

  /**
   * Creates a database that contains an empty store. It copies a template, which is faster than
   * running the migrations.
   */
  static String newStore() throws SQLException, LogException {
    synchronized (Server.class) {
      if (!hasTemplate) {
        open(TEMPLATE).close();
        hasTemplate = true;
      }
    }
    String name = newDatabase();
    execute("postgres", "CREATE DATABASE " + name + " TEMPLATE " + TEMPLATE);
    return name;
  }

  static Map<String, String> login() {
    return Map.of("user", "postgres", "password", "postgres");
  }

  static FailoverLog open(String database) throws LogException {
    return open(host(), database, login());
  }

  static FailoverLog open(String hosts, String database, Map<String, String> login)
      throws LogException {
    return new PostgresDatabase(hosts, database, login).openLog();
  }

  static void execute(String database, String sql) throws SQLException {
    try (Connection connection = connect(database);
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  static Connection connect(String database) throws SQLException {
    String url = "jdbc:postgresql://" + host() + "/" + database;
    return DriverManager.getConnection(url, "postgres", "postgres");
  }

  static int port() {
    return PostgresServer.shared().port();
  }

  /** Terminates all sessions of a database, as a failover would. */
  static void endSessions(String database) throws SQLException {
    execute(
        "postgres",
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '"
            + database
            + "'");
  }

  static long sessions(String database) throws SQLException {
    return number(
        "postgres", "SELECT count(*) FROM pg_stat_activity WHERE datname = '" + database + "'");
  }

  static long blockedSessions(String database) throws SQLException {
    return number(
        "postgres",
        "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND datname = '"
            + database
            + "'");
  }

  /** Makes the server require a password from this user. Other users still log in without one. */
  static void askForPassword(String user) throws SQLException, IOException {
    try (Connection connection = connect("postgres");
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery("SHOW hba_file")) {
      result.next();
      Path rules = Path.of(result.getString(1));
      String rule = "host all " + user + " all scram-sha-256\n";
      Files.writeString(rules, rule + Files.readString(rules));
      statement.execute("SELECT pg_reload_conf()");
    }
  }

  /** Runs a query that returns a single number. */
  static long number(String database, String sql) throws SQLException {
    try (Connection connection = connect(database);
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      result.next();
      return result.getLong(1);
    }
  }
}
