package dev.rowan.dialects.postgres;

import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.postgres.PostgresDataSource.Purpose;
import dev.rowan.dialects.server.Catalog;
import dev.rowan.dialects.server.Hosts;
import dev.rowan.dialects.server.ServerDatabase;
import dev.rowan.dialects.server.UnsupportedProduct;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.flywaydb.core.api.FlywayException;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGProperty;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A database on a PostgreSQL server. */
public final class PostgresDatabase extends ServerDatabase {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresDatabase.class);

  /** Rowan's tables use storage parameters that were introduced in PostgreSQL 13. */
  private static final int SERVER_VERSION_MIN = 13;

  /** The boolean connection parameter that states whether connections go through a pooler. */
  static final String POOLER = "pooler";

  /**
   * The lowest connection limit at which the instance uses LISTEN. With a lower limit, requests
   * need all the connections, so the instance polls instead.
   */
  private static final int CONNECTIONS_TO_LISTEN = 4;

  /** A database that exists on every server. Rowan connects to it to create its own database. */
  private static final String MAINTENANCE_DATABASE = "postgres";

  /** Default values for the options that the endpoint doesn't set. */
  private static final Map<PGProperty, String> DEFAULTS =
      Map.of(
          PGProperty.APPLICATION_NAME, "rowan",
          PGProperty.TCP_KEEP_ALIVE, "true",
          // The connect timeout applies to each address of each host. Two seconds allow for one
          // lost packet, which is retransmitted after one second.
          PGProperty.CONNECT_TIMEOUT, "2",
          // This limits how long Rowan tries to cancel a statement during shutdown.
          PGProperty.CANCEL_SIGNAL_TIMEOUT, "1",
          // The detail field is omitted from errors, because it can contain keys and values.
          PGProperty.LOG_SERVER_ERROR_DETAIL, "false");

  /** The time limit in seconds for logging in once a host has accepted the connection. */
  private static final int LOGIN_SECONDS = 5;

  /**
   * Makes the server notice within seconds that Rowan has closed a connection. Otherwise a
   * statement that is waiting for a lock keeps its session open, and such sessions pile up.
   * PostgreSQL 13 doesn't have this setting.
   */
  private static final String DETECT_DISCONNECT =
      "SELECT set_config(name, '5s', false) FROM pg_settings"
          + " WHERE name = 'client_connection_check_interval' AND setting = '0'";

  /**
   * An expression that makes commits wait for the disk if they otherwise wouldn't. A stricter
   * setting is left alone.
   */
  private static final String DURABLE =
      "CASE current_setting('synchronous_commit')"
          + " WHEN 'off' THEN set_config('synchronous_commit', 'on', %s) END";

  /**
   * Makes the current transaction durable. Every write that is acknowledged includes this, because
   * a pooler rules out session settings, and the server's setting may change during a session.
   */
  static final String DURABLE_TRANSACTION = DURABLE.formatted("true");

  /**
   * The settings for every session. At a stricter isolation level, a statement takes its snapshot
   * before it waits for a table lock, and can then miss rows that pg_repack has copied.
   */
  private static final List<String> SESSION =
      List.of(
          DETECT_DISCONNECT,
          "SET default_transaction_isolation = 'read committed'",
          "SELECT " + DURABLE.formatted("false"));

  /**
   * Disables any timeouts that the operator has configured, since they are meant for short
   * statements. transaction_timeout requires PostgreSQL 17, and idle_session_timeout requires
   * PostgreSQL 14. The query avoids pg_settings, which takes longer to read than a typical append.
   */
  private static final String NO_LIMITS =
      "SELECT set_config(name, '0', %s) FROM unnest("
          + "ARRAY['statement_timeout', 'transaction_timeout', 'idle_session_timeout'])"
          + " AS name WHERE current_setting(name, true) IS NOT NULL";

  /**
   * Disables the timeouts for the whole session. Used for VACUUM, which can't run inside a
   * transaction, and for LISTEN.
   */
  private static final String NO_LIMITS_IN_SESSION = NO_LIMITS.formatted("false");

  /** Disables the timeouts for the current transaction only, which also works behind a pooler. */
  static final String NO_LIMITS_IN_TRANSACTION = NO_LIMITS.formatted("true");

  /**
   * Selects the roles that have been granted SELECT on a table, other than its owner and the
   * current user.
   */
  private static final String READERS =
      """
      SELECT string_agg(CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END, ', ')
      FROM pg_class c, aclexplode(c.relacl) a
      WHERE c.oid = to_regclass(?) AND a.privilege_type = 'SELECT' AND a.grantee <> c.relowner
        AND a.grantee <> (SELECT oid FROM pg_roles WHERE rolname = current_user)
      """;

  private static final Purpose OPENING = new Purpose(false, SLOW_RESPONSE_TIMEOUT, SESSION);

  private static final Purpose REQUESTS = new Purpose(false, RESPONSE_TIMEOUT, SESSION);

  private static final Purpose LONG_WORK =
      new Purpose(
          false,
          SLOW_RESPONSE_TIMEOUT,
          Stream.concat(SESSION.stream(), Stream.of(NO_LIMITS_IN_SESSION)).toList());

  /** Rowan only reads kine's table, so a standby is acceptable. */
  private static final Purpose KINE = new Purpose(true, SLOW_RESPONSE_TIMEOUT, SESSION);

  /**
   * Matches a search path that consists of a single schema. Rowan creates that schema if it is
   * missing.
   */
  private static final Pattern SCHEMA = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");

  /** The queries that reveal an {@link UnsupportedProduct}. */
  private static final List<String> IDENTIFICATION =
      List.of(
          "SELECT version()",
          "SELECT nspname FROM pg_namespace WHERE nspname = 'spanner_sys'",
          "SELECT proname FROM pg_proc WHERE proname = 'dsql_major_version'");

  private final PostgresHosts servers;
  private final Hosts hosts;
  private final String database;
  private final Map<String, String> properties;
  private @Nullable PostgresSchema schema;

  /** Whether connections go through a pooler. Assumed to be true until detection has run. */
  private boolean pooled = true;

  /**
   * @param hosts a comma-separated list such as {@code h1:5432,h2}
   * @param properties the connection properties, including user and password, under the names that
   *     pgjdbc uses
   */
  public PostgresDatabase(String hosts, String database, Map<String, String> properties) {
    super(
        "postgres://" + hosts + "/" + database,
        new PostgresErrors(),
        "the CREATE privilege on the schema",
        properties);
    List<String> ordered = Arrays.asList(hosts.split(",", -1));
    if (Boolean.parseBoolean(properties.get(PGProperty.LOAD_BALANCE_HOSTS.getName()))) {
      Collections.shuffle(ordered);
    }
    String type = properties.get(PGProperty.TARGET_SERVER_TYPE.getName());
    this.servers = new PostgresHosts(this::findSchema, PostgresDataSource.PRIMARY.equals(type));
    this.hosts = new Hosts(ordered, servers);
    this.database = database;
    this.properties = Map.copyOf(properties);
  }

  @Override
  public FailoverLog openLog() throws LogException {
    HikariDataSource pool = open();
    warnOfReaders(pool);
    if (pooled) {
      warnOfIsolation(pool);
    }
    if (pooled && !properties.containsKey(POOLER)) {
      LOG.atInfo()
          .addKeyValue("database", name())
          .log(
              "connected through a pooler, so Rowan does not use prepared statements and "
                  + "polls for changes. If there is no pooler, add pooler=false to the endpoint");
    }
    PostgresListener listener = new PostgresListener(source(), schema().channel(), !listens());
    return new PostgresLog(
        this, new PostgresConnections(this, pool, listener::reconnect), listener);
  }

  /**
   * Warns if the isolation level is stricter than in {@link #SESSION}, which a pooler can't use.
   */
  private static void warnOfIsolation(DataSource pool) {
    try (Connection connection = pool.getConnection()) {
      if (connection.getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED) {
        LOG.warn(
            "behind a pooler, this role's isolation level can hide rows while a table is rebuilt;"
                + " set its default_transaction_isolation to 'read committed'");
      }
    } catch (SQLException e) {
      LOG.debug("cannot read the isolation level", e);
    }
  }

  /**
   * Warns if other roles can read the log table. They may have inherited that access from default
   * privileges when release 0.2 created it.
   */
  private void warnOfReaders(DataSource pool) {
    try (Connection connection = pool.getConnection();
        PreparedStatement select = connection.prepareStatement(READERS)) {
      select.setString(1, sql().table("log"));
      try (ResultSet result = select.executeQuery()) {
        String roles = result.next() ? result.getString(1) : null;
        if (roles != null) {
          LOG.atWarn()
              .addKeyValue("roles", roles)
              .log(
                  "other roles can read all values in Rowan's tables; revoke their access"
                      + " unless this is intended");
        }
      }
    } catch (SQLException e) {
      LOG.debug("cannot read the privileges on the tables", e);
    }
  }

  @Override
  public Hosts hosts() {
    return hosts;
  }

  @Override
  protected Hosts.Login login() {
    return source(database, REQUESTS)::connect;
  }

  @Override
  public Primary primary(Connection connection) throws SQLException {
    return servers.primary(connection, schema());
  }

  private boolean listens() {
    return !pooled && connectionsMax() >= CONNECTIONS_TO_LISTEN;
  }

  @Override
  protected int poolMax() {
    return connectionsMax() - (listens() ? 1 : 0);
  }

  @Override
  protected void prepareLongWork(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      // Behind a pooler, only test the connection instead of disabling its timeouts, because a
      // session setting would leak to other clients.
      PostgresDataSource.set(statement, pooled ? "SELECT 1" : NO_LIMITS_IN_SESSION);
    }
  }

  /**
   * Returns the schema that contains the tables. Available only after the tables have been located.
   */
  PostgresSchema schema() {
    return Objects.requireNonNull(schema, "opened");
  }

  @Override
  public Sql sql() {
    return schema().sql();
  }

  @Override
  protected Sql kineSql() {
    return Sql.postgres(null);
  }

  @Override
  protected void createIfMissing(SQLException failure) throws SQLException, LogException {
    if (!errors().isDatabaseMissing(failure)) {
      throw failure;
    }
    String quoted = '"' + database.replace("\"", "\"\"") + '"';
    try (Connection connection = source(MAINTENANCE_DATABASE, OPENING).getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE DATABASE " + quoted);
    } catch (SQLException e) {
      if (errors().isNotPermitted(e)) {
        throw new LogException.Unavailable(
            "the database "
                + name()
                + " does not exist, and the user is not permitted to create it. Create it, "
                + "or grant the user the CREATEDB privilege",
            e);
      }
      switch (PostgresErrors.state(e)) {
        case PostgresErrors.DATABASE_EXISTS, PostgresErrors.ROW_EXISTS -> {
          // Another instance created the database first.
        }
        default -> throw e;
      }
    }
  }

  @Override
  protected void check(Connection connection) throws SQLException, LogException {
    checkProduct(connection);
    checkVersion(connection.getMetaData().getDatabaseMajorVersion(), name());
    warnIfNotDurable(connection);
  }

  /** Asks the server what it is, because a pooler or a proxy may have hidden that at login. */
  private static void checkProduct(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      for (String query : IDENTIFICATION) {
        try (ResultSet result = statement.executeQuery(query)) {
          UnsupportedProduct.check(result.next() ? result.getString(1) : "");
        }
      }
    }
  }

  /**
   * Rejects a server that is too old.
   *
   * @param where the endpoint, for messages
   */
  static void checkVersion(int version, String where) throws LogException.Unavailable {
    if (version < SERVER_VERSION_MIN) {
      throw new LogException.Unavailable(
          where + " is PostgreSQL " + version + "; " + SERVER_VERSION_MIN + " or newer is required",
          new SQLException("server version " + version));
    }
  }

  /**
   * Detects a pooler by comparing the backend process ID reported at login with the actual one. A
   * pooler doesn't know which of its connections a client will get, so it reports a made-up ID.
   * Some proxies do the same without pooling, so a connection parameter can override the detection.
   */
  private void detectPooler(Connection connection) throws SQLException {
    String known = properties.get(POOLER);
    if (known != null) {
      pooled = Boolean.parseBoolean(known);
      return;
    }
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery("SELECT pg_backend_pid()")) {
      result.next();
      pooled = result.getInt(1) != connection.unwrap(PGConnection.class).getBackendPID();
    }
  }

  /** Warns about settings that allow the server to lose acknowledged writes. */
  private static void warnIfNotDurable(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet result =
            statement.executeQuery(
                "SELECT name, setting FROM pg_settings WHERE name = 'fsync' AND setting = 'off'"
                    + " OR name = 'synchronous_commit' AND setting = 'local'")) {
      while (result.next()) {
        LOG.atWarn()
            .addKeyValue("variable", result.getString(1))
            .addKeyValue("value", result.getString(2))
            .log(
                "the server may lose acknowledged writes in a crash or a failover; set this variable to on");
      }
    }
  }

  /** {@inheritDoc} From this point on, the connection may block on a locked table. */
  @Override
  protected void findTables(Connection connection) throws SQLException {
    detectPooler(connection);
    if (!pooled) {
      // This connection was opened before pooler detection, so the session settings have not been
      // applied to it.
      try (Statement statement = connection.createStatement()) {
        for (String setting : SESSION) {
          PostgresDataSource.set(statement, setting);
        }
      }
    }
    schema = findSchema(connection);
    if (!namesSchema()) {
      schema.checkNoStoreElsewhere(connection);
    }
  }

  private PostgresSchema findSchema(Connection connection) throws SQLException {
    String named = namedSchema();
    return named == null
        ? PostgresSchema.find(connection, searchPath())
        : new PostgresSchema(named);
  }

  /** Returns whether the endpoint alone determines the schema, regardless of the user. */
  private boolean namesSchema() {
    String options = properties.getOrDefault(PGProperty.OPTIONS.getName(), "");
    String path = searchPath();
    String named =
        path == null ? options.replaceFirst("(?is).*search[_-]path=(\\S+).*|.*", "$1") : path;
    // With several schemas on the search path, the result depends on the user, because the server
    // skips schemas that the user has no privileges on.
    return !named.isEmpty() && !named.contains("$user") && !named.contains(",");
  }

  /** Returns the endpoint's search path, or null if it doesn't set one. */
  private @Nullable String searchPath() {
    return properties.get(PGProperty.CURRENT_SCHEMA.getName());
  }

  /**
   * Returns the schema that the endpoint names, folded to lower case as on the server. Returns null
   * if it names none or several.
   */
  private @Nullable String namedSchema() {
    String named = searchPath();
    return named != null && SCHEMA.matcher(named).matches() ? named.toLowerCase(Locale.ROOT) : null;
  }

  @Override
  protected Catalog catalog() {
    return new PostgresCatalog(schema());
  }

  @Override
  protected String dedicatedLocation() {
    return "its own database or schema (currentSchema=rowan)";
  }

  @Override
  protected void migrate(int version, boolean again) throws FlywayException {
    Schema.migrate(
        openingSource(), "postgres", version, schema().name(), new DefaultPrivileges(schema()));
  }

  @Override
  protected DataSource openingSource() {
    return source(database, OPENING);
  }

  @Override
  protected DataSource requestSource() {
    return source(database, REQUESTS);
  }

  @Override
  public DataSource source() {
    return source(database, LONG_WORK);
  }

  @Override
  protected DataSource kineSource() {
    return source(database, KINE);
  }

  @Override
  protected void locateKine(Connection connection) throws SQLException {
    PostgresSchema.setPath(connection, searchPath());
    try (Statement statement = connection.createStatement()) {
      statement.execute(NO_LIMITS_IN_TRANSACTION);
      statement.execute("SELECT " + DURABLE_TRANSACTION);
    }
  }

  @Override
  protected void beginKine(Connection connection) throws SQLException {
    locateKine(connection);
    try (Statement statement = connection.createStatement()) {
      RowSecurity.checkKine(statement);
    }
  }

  private PostgresDataSource source(String databaseName, Purpose use) {
    return new PostgresDataSource(
        hosts, servers, databaseName, driverProperties(use), pooled ? use.withoutSettings() : use);
  }

  private Map<String, String> driverProperties(Purpose use) {
    Map<String, String> all = new HashMap<>();
    DEFAULTS.forEach((property, value) -> all.put(property.getName(), value));
    all.put(PGProperty.SOCKET_TIMEOUT.getName(), Long.toString(use.readTimeout().toSeconds()));
    if (pooled) {
      // Behind a pooler, a prepared statement must not outlive its transaction. The endpoint can
      // override this setting.
      all.put(PGProperty.PREPARE_THRESHOLD.getName(), "0");
    }
    all.putAll(properties);
    all.remove(POOLER);
    all.remove(CONNECTIONS_MAX);
    // A pooler rejects a search path at login, so statements use schema-qualified names instead.
    all.remove(PGProperty.CURRENT_SCHEMA.getName());
    all.putIfAbsent(PGProperty.LOGIN_TIMEOUT.getName(), loginSeconds(all));
    return all;
  }

  /** Returns the login timeout, which is never shorter than the endpoint's connect_timeout. */
  private static String loginSeconds(Map<String, String> all) {
    String connect = all.getOrDefault(PGProperty.CONNECT_TIMEOUT.getName(), "0");
    return Integer.toString(Math.max(LOGIN_SECONDS, Integer.parseInt(connect)));
  }

  /** Closes a connection even if it is in use. May be called from any thread. */
  static void abortConnection(Connection connection) {
    try {
      connection.abort(Runnable::run);
    } catch (SQLException e) {
      LOG.debug("could not abort a connection", e);
    }
  }
}
