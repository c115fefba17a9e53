package dev.rowan.dialects.mysql;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.SharedLog;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A database on a MySQL or MariaDB server. */
public final class MysqlDatabase extends ServerDatabase {
  private static final Logger LOG = LoggerFactory.getLogger(MysqlDatabase.class);

  /** The directory of the migrations. */
  private static final String FOLDER = "mysql";

  /** Silence after which the server ends a session and releases its locks. */
  static final Duration SILENCE_MAX = Duration.ofMinutes(5);

  /**
   * Settings of every session, whatever the server's defaults are. Results are whole, values that
   * are too long or missing are errors, and a statement doesn't wait for locks longer than a
   * request does.
   */
  private static final String SESSION =
      "SET SESSION sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION',"
          + " SESSION sql_select_limit = 18446744073709551615, SESSION sql_big_selects = 1,"
          + " SESSION sql_safe_updates = 0, SESSION sql_auto_is_null = 0,"
          + " SESSION completion_type = 'NO_CHAIN', SESSION autocommit = 1,"
          + " SESSION unique_checks = 1, SESSION max_sort_length = 1024,"
          + " SESSION innodb_lock_wait_timeout = 4, SESSION lock_wait_timeout = 4,"
          + (" SESSION wait_timeout = " + SILENCE_MAX.toSeconds())
          + (", SESSION net_read_timeout = " + SILENCE_MAX.toSeconds())
          + (", SESSION net_write_timeout = " + SILENCE_MAX.toSeconds())
          // Only MySQL runs this. Without it, MySQL returns table sizes that are up to a day old.
          + " /*!80003 , SESSION information_schema_stats_expiry = 0 */";

  /**
   * Settings of sessions for long work. An operator's limit, MySQL's or MariaDB's, is meant for
   * short statements.
   */
  private static final String LONG_SESSION =
      SESSION
          + " /*!80003 , SESSION max_execution_time = 0 */"
          + " /*M!100601 , SESSION max_statement_time = 0 */";

  /** Defaults of options that the endpoint doesn't set. Times are in ms. */
  private static final Map<String, String> DEFAULTS =
      Map.of(
          "connectTimeout", "5000",
          "socketTimeout", Long.toString(SLOW_ANSWER_MAX.toMillis()),
          "tcpKeepAlive", "true",
          // As kine's driver does. Only verified TLS protects a password from an active attacker.
          "allowPublicKeyRetrieval", "true",
          "connectionAttributes", "program_name:rowan");

  /** Options that the endpoint can't change. */
  private static final Map<String, String> REQUIRED =
      Map.of(
          // The driver sends a whole transaction at once.
          "allowMultiQueries", "true",
          // Appends lock the rows that they write, but no gaps between rows.
          "transactionIsolation", "READ-COMMITTED",
          "initSql", LONG_SESSION,
          // Several statements can't be prepared together.
          "useServerPrepStmts", "false",
          "autocommit", "true",
          // Queries hold keys and values.
          "dumpQueriesOnException", "false");

  private final Sql sql = Sql.mysql();
  private final String database;
  private final Hosts hosts;
  private final MysqlSource source;

  /** Whether the endpoint has its own limit for the server's answers. */
  private final boolean ownAnswerMax;

  private long packetBytesMax;
  private boolean analyzesOnline;

  /**
   * @param hosts as in {@code h1:3306,h2}
   * @param properties by the driver's names, including user and password
   */
  public MysqlDatabase(String hosts, String database, Map<String, String> properties) {
    super(
        "mysql://" + hosts + "/" + database,
        new MysqlErrors(),
        "the rights CREATE, ALTER, INDEX, SELECT, INSERT, UPDATE and DELETE on the database",
        properties);
    this.database = database;
    this.hosts = new Hosts(List.of(hosts.split(",", -1)), new MysqlHosts());
    this.source = new MysqlSource(this.hosts, database, all(properties));
    this.ownAnswerMax = properties.containsKey("socketTimeout");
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
  public SharedLog openLog() throws LogException {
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

  /** The largest packet that the server takes, once the database is open. */
  long packetBytesMax() {
    return packetBytesMax;
  }

  /** {@link MysqlServer#analyzesOnline}, once the database is open. */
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
      // Without rights, a user can't find out whether a database exists.
      throw noRight(failure);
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
        throw noRight(e);
      }
      if (MysqlErrors.code(e) != MysqlErrors.DATABASE_EXISTS) {
        throw e;
      }
      // Another instance was faster.
    }
  }

  private LogException noRight(SQLException e) {
    return new LogException.Unavailable(
        "the database "
            + name()
            + " does not exist and the user has no right to create it, or has no rights on it."
            + " Create it, or give the user the right CREATE and those on its tables",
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
      // The server commits each statement by itself, so a failed migration stays recorded.
      Schema.repair(source, FOLDER);
    }
    Schema.migrate(source, FOLDER, version);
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
  protected MysqlSource requestSource() {
    MysqlSource requests = source.with("initSql", SESSION);
    return ownAnswerMax
        ? requests
        : requests.with("socketTimeout", Long.toString(ANSWER_MAX.toMillis()));
  }

  /** Sets the silence after which the server ends a session, between packets and within one. */
  static void setSilenceMax(Connection connection, Duration silence) throws SQLException {
    long seconds = silence.toSeconds();
    try (Statement statement = connection.createStatement()) {
      statement.execute(
          "SET SESSION wait_timeout = " + seconds + ", SESSION net_read_timeout = " + seconds);
    }
  }

  /** Closes a connection, whatever it is used for at the moment. Any thread. */
  static void cut(Connection connection) {
    try {
      // The driver makes the server kill the running statement.
      connection.abort(Runnable::run);
    } catch (SQLException e) {
      LOG.debug("cutting a connection failed", e);
    }
  }
}
