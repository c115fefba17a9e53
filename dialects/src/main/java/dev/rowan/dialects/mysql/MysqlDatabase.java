package dev.rowan.dialects.mysql;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.server.Catalog;
import dev.rowan.dialects.server.Hosts;
import dev.rowan.dialects.server.ServerDatabase;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import javax.sql.DataSource;
import org.flywaydb.core.api.FlywayException;

/** A database on a MySQL or MariaDB server. */
public final class MysqlDatabase extends ServerDatabase {
  /** The directory that contains the migrations. */
  private static final String DIRECTORY = "mysql";

  /** The idle time after which the server closes a session and releases its locks. */
  static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

  /**
   * The settings for every session, regardless of the server's defaults. They prevent truncated
   * results, turn overlong or missing values into errors, and keep lock waits shorter than the
   * request timeout.
   */
  private static final String SESSION =
      "SET SESSION sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION',"
          + " SESSION sql_select_limit = 18446744073709551615, SESSION sql_big_selects = 1,"
          + " SESSION sql_safe_updates = 0, SESSION sql_auto_is_null = 0,"
          + " SESSION completion_type = 'NO_CHAIN', SESSION autocommit = 1,"
          + " SESSION unique_checks = 1, SESSION max_sort_length = 1024,"
          + " SESSION innodb_lock_wait_timeout = 4, SESSION lock_wait_timeout = 4, "
          + idleTimeoutAssignments(IDLE_TIMEOUT)
          // Without this setting, MySQL returns table sizes that are up to a day old. It is in a
          // versioned comment so that only MySQL runs it.
          + " /*!80003 , SESSION information_schema_stats_expiry = 0 */";

  /**
   * The settings for sessions that do long-running work. They disable any statement timeout that an
   * operator has set in MySQL or MariaDB, because such a timeout is meant for short statements.
   */
  private static final String LONG_SESSION =
      SESSION
          + " /*!80003 , SESSION max_execution_time = 0 */"
          + " /*M!100601 , SESSION max_statement_time = 0 */";

  /** The defaults for options that the endpoint doesn't set. Durations are in milliseconds. */
  private static final Map<String, String> DEFAULTS =
      Map.of(
          "connectTimeout", "5000",
          "socketTimeout", Long.toString(SLOW_RESPONSE_TIMEOUT.toMillis()),
          "tcpKeepAlive", "true",
          // kine's driver also allows public key retrieval. Disabling it wouldn't help, because
          // only verified TLS protects a password from an active attacker.
          "allowPublicKeyRetrieval", "true",
          "connectionAttributes", "program_name:rowan");

  /** Options that the endpoint can't change. */
  private static final Map<String, String> REQUIRED =
      Map.of(
          // This lets the driver send a whole transaction in one packet.
          "allowMultiQueries", "true",
          // At READ COMMITTED, appends lock the rows that they write but take no gap locks.
          "transactionIsolation", "READ-COMMITTED",
          "initSql", LONG_SESSION,
          // The server can't prepare a multi-statement query.
          "useServerPrepStmts", "false",
          "autocommit", "true",
          // Queries contain keys and values, which must not appear in error messages.
          "dumpQueriesOnException", "false");

  private final Sql sql = Sql.mysql();
  private final String database;
  private final Hosts hosts;
  private final MysqlDataSource source;

  /** Whether the endpoint sets its own response timeout. */
  private final boolean hasSocketTimeout;

  private long packetBytesMax;
  private boolean analyzesOnline;

  /**
   * Creates the database handle without connecting.
   *
   * @param hosts a comma-separated list, such as {@code h1:3306,h2}
   * @param properties the driver's properties under the driver's names, including user and password
   */
  public MysqlDatabase(String hosts, String database, Map<String, String> properties) {
    super(
        "mysql://" + hosts + "/" + database,
        new MysqlErrors(),
        "the privileges CREATE, ALTER, INDEX, SELECT, INSERT, UPDATE and DELETE on the "
            + "database",
        properties);
    this.database = database;
    this.hosts = new Hosts(List.of(hosts.split(",", -1)), new MysqlHosts());
    this.source = new MysqlDataSource(this.hosts, database, all(properties));
    this.hasSocketTimeout = properties.containsKey("socketTimeout");
  }

  private static Properties all(Map<String, String> properties) {
    Properties all = new Properties();
    all.putAll(DEFAULTS);
    all.putAll(properties);
    all.putAll(REQUIRED);
    all.remove(CONNECTIONS_MAX);
    return all;
  }

  @Override
  public FailoverLog openLog() throws LogException {
    MysqlConnections connections = new MysqlConnections(this, open());
    MysqlLag lag = new MysqlLag();
    return new MysqlLog(this, connections, new MysqlReads(this, lag), lag);
  }

  @Override
  public Hosts hosts() {
    return hosts;
  }

  @Override
  protected Hosts.Login login() {
    return requestSource()::connect;
  }

  @Override
  public Primary primary(Connection connection) throws SQLException {
    return MysqlHosts.primary(connection);
  }

  /**
   * Returns the size of the largest packet that the server accepts. Valid only once the database is
   * open.
   */
  long packetBytesMax() {
    return packetBytesMax;
  }

  /** Returns {@link MysqlServer#analyzesOnline}. Valid only once the database is open. */
  boolean analyzesOnline() {
    return analyzesOnline;
  }

  @Override
  public Sql sql() {
    return sql;
  }

  @Override
  protected void createIfMissing(SQLException failure) throws SQLException, LogException {
    if (errors().isNotPermitted(failure)) {
      // A user without privileges can't tell whether a database exists.
      throw permissionDenied(failure);
    }
    if (!errors().isDatabaseMissing(failure)) {
      throw failure;
    }
    String quoted = '`' + database.replace("`", "``") + '`';
    try (Connection connection = source.withoutDatabase().getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE DATABASE " + quoted);
    } catch (SQLException e) {
      if (errors().isNotPermitted(e)) {
        throw permissionDenied(e);
      }
      if (MysqlErrors.code(e) != MysqlErrors.DATABASE_EXISTS) {
        throw e;
      }
      // Another instance created the database first.
    }
  }

  private LogException permissionDenied(SQLException e) {
    return new LogException.Unavailable(
        "the database "
            + name()
            + " does not exist and the user is not permitted to create it, or the user has "
            + "no privileges on it. Create the database, or grant the user the CREATE "
            + "privilege and the privileges on its tables",
        e);
  }

  @Override
  protected void check(Connection connection) throws SQLException, LogException {
    MysqlServer server = MysqlServer.of(connection);
    server.check(name());
    packetBytesMax = server.packetBytesMax();
    analyzesOnline = server.analyzesOnline();
  }

  @Override
  protected Catalog catalog() {
    return new MysqlCatalog();
  }

  @Override
  protected void migrate(int version, boolean again) throws FlywayException {
    if (again) {
      // MySQL has no transactional DDL, so a failed migration leaves a record that must be removed.
      Schema.repair(source, DIRECTORY);
    }
    Schema.migrate(source, DIRECTORY, version);
  }

  @Override
  public DataSource source() {
    return source;
  }

  @Override
  protected void prepareLongWork(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(LONG_SESSION);
    }
  }

  @Override
  protected MysqlDataSource requestSource() {
    MysqlDataSource requests = source.with("initSql", SESSION);
    return hasSocketTimeout
        ? requests
        : requests.with("socketTimeout", Long.toString(RESPONSE_TIMEOUT.toMillis()));
  }

  /**
   * Sets how long the client may be idle, between packets or in the middle of one, before the
   * server closes the session.
   */
  static void setIdleTimeout(Connection connection, Duration silence) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("SET " + idleTimeoutAssignments(silence));
    }
  }

  /**
   * Returns the assignments that set the idle timeout. They disable MariaDB's timeouts for idle
   * transactions, which replace {@code wait_timeout} in a transaction even if they are longer.
   */
  private static String idleTimeoutAssignments(Duration silence) {
    long seconds = silence.toSeconds();
    return ("SESSION wait_timeout = " + seconds)
        + (", SESSION net_read_timeout = " + seconds)
        + (", SESSION net_write_timeout = " + seconds)
        + " /*M!100601 , SESSION idle_transaction_timeout = 0,"
        + " SESSION idle_readonly_transaction_timeout = 0,"
        + " SESSION idle_write_transaction_timeout = 0 */";
  }
}
