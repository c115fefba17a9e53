package dev.rowan.dialects.server;

import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.KineWriter;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.api.FlywayException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A database on a server. This class creates the database, migrates its tables and connects to it.
 */
public abstract class ServerDatabase {
  /**
   * The read timeout for database calls that serve client requests. A request times out after 7 s,
   * so this leaves time for a retry if the server has become unreachable.
   */
  public static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The equivalent of {@link #RESPONSE_TIMEOUT} for calls that may keep the server busy for longer.
   */
  public static final Duration SLOW_RESPONSE_TIMEOUT = Duration.ofSeconds(30);

  /**
   * The connection parameter for the maximum number of connections per instance. The name comes
   * from pgx.
   */
  public static final String CONNECTIONS_MAX = "pool_max_conns";

  /** Flyway needs two connections, and so does an import from kine. */
  public static final int CONNECTIONS_MIN = 2;

  private static final int MIGRATION_ATTEMPTS = 5;

  private static final Logger LOG = LoggerFactory.getLogger(ServerDatabase.class);

  private final String name;
  private final ServerErrors errors;
  private final String requiredPrivileges;
  private final int connectionsMax;
  private boolean hasHistory;

  /** The schema version found when the tables were last examined. */
  private int version;

  /**
   * Whether the schema version indicates a history, but some of the history tables don't belong to
   * Rowan.
   */
  private volatile boolean historyRejected;

  /**
   * @param name the endpoint without user and password, for use in messages
   * @param requiredPrivileges the privileges that a user needs to create the tables, such as "the
   *     CREATE privilege"
   * @param options the endpoint's options
   */
  protected ServerDatabase(
      String name, ServerErrors errors, String requiredPrivileges, Map<String, String> options) {
    String limit = options.get(CONNECTIONS_MAX);
    this.connectionsMax = limit == null ? Integer.MAX_VALUE : Integer.parseInt(limit);
    this.name = name;
    this.errors = errors;
    this.requiredPrivileges = requiredPrivileges;
  }

  /** Returns the endpoint without user and password, for use in messages. */
  public final String name() {
    return name;
  }

  public final ServerErrors errors() {
    return errors;
  }

  /**
   * Returns the SQL statements for this server. They refer to the tables that {@link #findTables}
   * located.
   */
  public abstract Sql sql();

  /**
   * Returns the SQL statements for kine's table, which is resolved through the connection's search
   * path.
   */
  protected Sql kineSql() {
    return sql();
  }

  /** Returns the maximum number of connections that this instance may have open. */
  protected final int connectionsMax() {
    return connectionsMax;
  }

  /** Returns the maximum size of the connection pool. */
  protected int poolMax() {
    return connectionsMax;
  }

  /** Returns the component that chooses the primary among the endpoint's hosts. */
  public abstract Hosts hosts();

  /**
   * Returns a login that uses the same settings as {@link #requestSource}, but can connect to any
   * address, not just the primary.
   */
  protected abstract Hosts.Login login();

  /** Identifies the server that a connection leads to. The database must be open. */
  public abstract Primary primary(Connection connection) throws SQLException;

  /** Disables the server's timeouts on a pooled connection. */
  protected abstract void prepareLongWork(Connection connection) throws SQLException;

  /**
   * Returns a source of unpooled connections that have the server's timeouts disabled. The caller
   * must close the connections.
   */
  public abstract DataSource source();

  /**
   * Returns the source of the pool's connections, on which calls time out after {@link
   * #RESPONSE_TIMEOUT}.
   */
  protected abstract DataSource requestSource();

  /**
   * Returns the source for the first connections, which are opened before the server has been
   * inspected.
   */
  protected DataSource openingSource() {
    return source();
  }

  /**
   * Returns a source of connections for reading kine's table. The database doesn't have to contain
   * a store.
   */
  protected DataSource kineSource() {
    return source();
  }

  /** Prepares a new transaction for using kine's table, which may be missing. */
  protected void locateKine(Connection connection) throws SQLException {}

  /** Prepares a new transaction for reading kine's table. */
  protected void beginKine(Connection connection) throws SQLException {}

  /**
   * Checks that the log can use the server, and reads the server properties that the log depends
   * on.
   */
  protected abstract void check(Connection connection) throws SQLException, LogException;

  /** Returns the catalog of the database or schema that {@link #findTables} located. */
  protected abstract Catalog catalog();

  /**
   * Returns a phrase such as "its own database", for messages that recommend a separate location
   * for Rowan's tables.
   */
  protected String dedicatedLocation() {
    return "its own database";
  }

  /** Determines where the tables are, or where they will be created. */
  protected void findTables(Connection connection) throws SQLException {}

  /**
   * Creates the database if the connection failed because it doesn't exist. Otherwise rethrows the
   * failure.
   */
  protected abstract void createIfMissing(SQLException failure) throws SQLException, LogException;

  /**
   * Runs the migrations.
   *
   * @param version the last migration to run
   * @param again whether a previous attempt failed
   */
  protected abstract void migrate(int version, boolean again) throws FlywayException;

  /**
   * Opens the log. Creates the database and its tables if they are missing and the user is
   * permitted to.
   *
   * @throws LogException.Unavailable if the database is unreachable or rejects the request
   * @throws LogException.Corrupt if the tables belong to another application or to a newer release
   *     of Rowan
   */
  public abstract FailoverLog openLog() throws LogException;

  /** Creates the database and tables if they are missing, and opens the pool. */
  protected final HikariDataSource open() throws LogException {
    try {
      connectOrCreate();
      migrateTo(Schema.LOG);
    } catch (SQLException e) {
      throw errors.translate(e, "connecting to " + name);
    }
    return Pool.open(requestSource(), poolMax());
  }

  private void connectOrCreate() throws SQLException, LogException {
    DataSource source = openingSource();
    try (Connection connection = source.getConnection()) {
      prepare(connection);
    } catch (SQLException e) {
      createIfMissing(e);
      try (Connection connection = source.getConnection()) {
        prepare(connection);
      }
    }
  }

  private void prepare(Connection connection) throws SQLException, LogException {
    check(connection);
    findTables(connection);
    examine(connection, Schema.LOG);
  }

  /**
   * Reads the store's schema version, and throws unless each table name is either unused or belongs
   * to Rowan.
   */
  private void examine(Connection connection, int wanted) throws SQLException, LogException {
    version = SchemaCheck.examine(this, connection, wanted).check();
    if (wanted == Schema.LOG && !Schema.needsMigration(version, wanted, name)) {
      hasHistory = version >= Schema.HISTORY && ownsHistory(connection);
    }
  }

  private void examine(int wanted) throws SQLException, LogException {
    try (Connection connection = openingSource().getConnection()) {
      examine(connection, wanted);
    }
  }

  /**
   * Migrates the tables to the given version. No connection is held while Flyway runs, because
   * Flyway may need the user's entire connection limit.
   */
  private void migrateTo(int wanted) throws SQLException, LogException {
    for (int attempt = 1; Schema.needsMigration(version, wanted, name); attempt++) {
      if (attempt > MIGRATION_ATTEMPTS) {
        throw new LogException.Corrupt(
            ("%s: the table %s records migration %s, but the table store doesn't. Restore "
                    + "all of Rowan's tables from the same backup, or drop them all to start with "
                    + "an empty store")
                .formatted(name, Schema.MIGRATION_TABLE, version + 1),
            null);
      }
      migrate(wanted, attempt);
      examine(wanted);
    }
  }

  /**
   * Returns whether the store's history tables belong to Rowan. An older release may have mistaken
   * another application's table for its own. In that case, the log runs without the history and
   * leaves those tables alone.
   */
  final boolean ownsHistory(Connection connection) throws SQLException {
    if (historyRejected) {
      return false;
    }
    String rejection = SchemaCheck.examine(this, connection, Schema.HISTORY).rejection();
    if (rejection != null) {
      historyRejected = true;
      LOG.atWarn().addKeyValue("reason", rejection).log("the store's history is not used");
    }
    return rejection == null;
  }

  /**
   * Checks the names of all tables, including the history tables, without creating anything. If a
   * history will be kept, call this before {@link #openLog}, so that a rejection doesn't leave a
   * new store behind.
   *
   * @throws LogException.Corrupt if another application uses one of the names
   */
  public final void checkNamesWithHistory() throws LogException {
    try (Connection connection = openingSource().getConnection()) {
      findTables(connection);
      int _ = SchemaCheck.examine(this, connection, Schema.HISTORY).check();
    } catch (SQLException e) {
      if (!meansNoData(e)) {
        throw errors.translate(e, "connecting to " + name);
      }
    }
  }

  /** Returns whether the store had the history tables when it was opened. */
  final boolean hasHistory() {
    return hasHistory;
  }

  /** Creates the history tables if they are missing. */
  final void addHistory() throws LogException {
    try {
      examine(Schema.HISTORY);
      boolean mirror = version < Schema.HISTORY && isMirror();
      migrateTo(Schema.HISTORY);
      if (mirror) {
        // The migration overwrote the schema version, so the store must be marked as a mirror
        // again.
        try (Connection connection = openingSource().getConnection()) {
          markMirror(connection, true);
        }
      }
      historyRejected = false;
    } catch (SQLException e) {
      throw errors.translate(e, "connecting to " + name);
    }
  }

  private boolean isMirror() throws SQLException {
    try (Connection connection = openingSource().getConnection()) {
      return Schema.isMirror(
          Math.toIntExact(sql().number(connection, RenderedStatement.SCHEMA_VERSION)));
    }
  }

  /**
   * Marks or unmarks the store as a mirror, by adding or subtracting {@link Schema#MIRROR} in the
   * stored schema version. Does nothing if the store is already in that state.
   */
  final void markMirror(Connection connection, boolean follows) throws SQLException {
    int from = follows ? 0 : Schema.MIRROR;
    if ((sql().number(connection, RenderedStatement.SCHEMA_VERSION) >= Schema.MIRROR) == follows) {
      return;
    }
    int step = follows ? Schema.MIRROR : -Schema.MIRROR;
    sql()
        .update(
            connection, RenderedStatement.MOVE_SCHEMA_VERSION, step, from, from + Schema.HISTORY);
  }

  /**
   * Runs one migration attempt. Flyway can fail when several instances start concurrently, so a
   * failure is ignored unless this is the last attempt or the user lacks a privilege.
   */
  private void migrate(int version, int attempt) throws LogException {
    try {
      migrate(version, attempt > 1);
    } catch (FlywayException e) {
      SQLException error = sqlCause(e);
      if (attempt == MIGRATION_ATTEMPTS || (error != null && errors.isNotPermitted(error))) {
        throw migrationFailed(e);
      }
      LOG.atInfo()
          .addKeyValue("error", e.getMessage())
          .log("could not create the tables; retrying");
    }
  }

  private static @Nullable SQLException sqlCause(FlywayException e) {
    Throwable cause = e;
    while (cause != null && !(cause instanceof SQLException)) {
      cause = cause.getCause();
    }
    return (SQLException) cause;
  }

  private LogException migrationFailed(FlywayException e) {
    String doing = "creating the tables of " + name;
    SQLException error = sqlCause(e);
    if (error == null) {
      return new LogException.Corrupt(doing, e);
    }
    return errors.isNotPermitted(error)
        ? new LogException.Unavailable(
            doing + ": the user needs " + requiredPrivileges + ": " + error.getMessage(), e)
        : errors.translate(error, doing);
  }

  /**
   * Checks that the database contains a store, without creating anything.
   *
   * @throws LogException.Unavailable if there is no store, or the database is unreachable
   */
  public final void checkExists() throws LogException {
    try (Connection connection = openingSource().getConnection()) {
      findTables(connection);
      if (SchemaCheck.version(this, connection) == 0) {
        throw new LogException.Unavailable(
            name + " does not contain a Rowan store",
            new SQLException("the table store does not exist"));
      }
    } catch (SQLException e) {
      throw errors.translate(e, "connecting to " + name);
    }
  }

  /**
   * Looks for a store that has been written to, without creating anything.
   *
   * @param buckets the buckets whose meta rows to include in the summary
   */
  public final @Nullable StoreSummary findStore(List<String> buckets) throws LogException {
    try (Connection connection = openingSource().getConnection()) {
      findTables(connection);
      return SchemaCheck.version(this, connection) > 0
          ? StoreSummary.read(connection, sql(), buckets, 0, false)
          : null;
    } catch (SQLException e) {
      if (meansNoData(e)) {
        return null;
      }
      throw errors.translate(e, "looking for a store in " + name);
    }
  }

  /** Returns whether the server rejects this user because of insufficient privileges. */
  public final boolean deniesAccess() {
    try (Connection connection = openingSource().getConnection()) {
      findTables(connection);
      int _ = SchemaCheck.version(this, connection);
      return false;
    } catch (SQLException e) {
      return errors.isNotPermitted(e);
    }
  }

  /** Counts the live keys of an existing store. This reads the entire log. */
  public final long countKeys() throws LogException {
    try (Connection connection = source().getConnection()) {
      findTables(connection);
      return sql().number(connection, RenderedStatement.COUNT_KEYS);
    } catch (SQLException e) {
      throw errors.translate(e, "counting the keys in " + name);
    }
  }

  /** Opens kine's table in this database for reading. */
  public final KineTable openKine() throws LogException {
    return KineTable.ofServer(kineSource(), kineSql(), name, errors::translate, this::beginKine);
  }

  /** Returns write access to kine's table. Creates the database if it is missing. */
  public final KineWriter.Access accessKine() throws LogException {
    try {
      try {
        kineSource().getConnection().close();
      } catch (SQLException e) {
        createIfMissing(e);
      }
    } catch (SQLException e) {
      throw errors.translate(e, "connecting to " + name);
    }
    return new KineWriter.Access(
        kineSource(), kineSql().dialect(), name, errors::translate, this::locateKine);
  }

  /**
   * Looks for kine's table.
   *
   * @throws LogException.Unavailable if the lookup fails, including when this user isn't permitted
   *     to read the table
   */
  public final @Nullable KineSummary findKine() throws LogException {
    try {
      return readKine(kineSource().getConnection());
    } catch (SQLException e) {
      if (meansNoData(e)) {
        return null;
      }
      throw errors.translate(e, "looking for kine's table in " + name);
    }
  }

  private KineSummary readKine(Connection connection) throws SQLException, LogException {
    try (Statement statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      // At a stricter level, the table could appear empty during an online rebuild.
      statement.execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
      beginKine(connection);
      return KineSummary.read(connection, kineSql());
    } catch (SQLException e) {
      if (errors.isNotPermitted(e)) {
        // This user may be missing the privilege because kine created the table as a different
        // user.
        throw new LogException.Unavailable(
            "looking for kine's data in "
                + name
                + ": the user needs the SELECT privilege on the table kine: "
                + e.getMessage(),
            e);
      }
      throw e;
    } finally {
      KineTable.close(connection);
    }
  }

  /**
   * Returns whether the error means that this user has no data in the database. This includes
   * permission errors, because a user without privileges can't have written data.
   */
  private boolean meansNoData(SQLException e) {
    return errors.isTableMissing(e)
        || errors.isDatabaseMissing(e)
        || errors.isNotPermitted(e)
        // This is how a pooler reports a missing database.
        || String.valueOf(e.getMessage()).contains("no such database");
  }
}
