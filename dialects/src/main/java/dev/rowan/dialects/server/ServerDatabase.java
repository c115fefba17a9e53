package dev.rowan.dialects.server;

import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.sql.Rendered;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.api.FlywayException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A database on a server: creates it, migrates its tables and connects to it. */
public abstract class ServerDatabase {
  /**
   * Time without a byte from the server after which a request's call fails. Its client is answered
   * after 7 s, so there is time for a retry if the server has vanished.
   */
  public static final Duration ANSWER_MAX = Duration.ofSeconds(5);

  /** The same limit for calls that may keep the server busy. */
  public static final Duration SLOW_ANSWER_MAX = Duration.ofSeconds(30);

  /** The endpoint's option for the most connections of one instance. The name is pgx's. */
  public static final String CONNECTIONS_MAX = "pool_max_conns";

  /** Flyway needs two connections, and so does an import from kine. */
  public static final int CONNECTIONS_MIN = 2;

  private static final int MIGRATION_ATTEMPTS = 5;

  private static final Logger LOG = LoggerFactory.getLogger(ServerDatabase.class);

  private final String name;
  private final ServerErrors errors;
  private final String rights;
  private final int connectionsMax;
  private boolean hasHistory;

  /** The version of the tables when they were last examined. */
  private int version;

  /** Whether the store names a history whose tables aren't all Rowan's. */
  private volatile boolean historyRejected;

  /**
   * @param name the endpoint as messages name it: without user and password
   * @param rights what a user needs to create the tables, as in "the right CREATE"
   * @param options of the endpoint
   */
  protected ServerDatabase(
      String name, ServerErrors errors, String rights, Map<String, String> options) {
    String limit = options.get(CONNECTIONS_MAX);
    this.connectionsMax = limit == null ? Integer.MAX_VALUE : Integer.parseInt(limit);
    this.name = name;
    this.errors = errors;
    this.rights = rights;
  }

  /** The endpoint without user and password, for messages. */
  public final String name() {
    return name;
  }

  public final ServerErrors errors() {
    return errors;
  }

  /** The server's SQL, for the place that {@link #findTables} found. */
  public abstract Sql sql();

  /** The same for tables that the connection's search path finds. */
  protected Sql kineSql() {
    return sql();
  }

  /** The most connections that this instance may have open. */
  protected final int connectionsMax() {
    return connectionsMax;
  }

  /** The most connections of the pool. */
  protected int poolMax() {
    return connectionsMax;
  }

  /** Chooses the primary among the endpoint's hosts. */
  public abstract Hosts hosts();

  /** Connects to an address as {@link #requestSource} does, whether or not it is the primary. */
  protected abstract Hosts.Login login();

  /** Identifies the server of a connection, once the database is open. */
  public abstract Primary primary(Connection connection) throws SQLException;

  /** Removes the server's time limits from a connection of the pool. */
  protected abstract void prepareLongWork(Connection connection) throws SQLException;

  /** Makes connections without time limits, outside the pool. The caller closes them. */
  public abstract DataSource source();

  /** Makes the pool's connections, on which calls fail after {@link #ANSWER_MAX}. */
  protected abstract DataSource requestSource();

  /** Makes connections while nothing is known of the server yet. */
  protected DataSource openingSource() {
    return source();
  }

  /** Makes connections to a database that only has to hold kine's table. */
  protected DataSource kineSource() {
    return source();
  }

  /** Prepares a new transaction for reading kine's table. */
  protected void beginKine(Connection connection) throws SQLException {}

  /** Rejects a server that the log can't use, and learns what the log needs to know of it. */
  protected abstract void check(Connection connection) throws SQLException, LogException;

  /** The catalog of the place that {@link #findTables} found. */
  protected abstract Catalog catalog();

  /** Where no other program has tables, for messages. */
  protected String placeOfItsOwn() {
    return "a database of its own";
  }

  /** Finds out where the tables are, or will be. */
  protected void findTables(Connection connection) throws SQLException {}

  /** Creates the database if a connection failed because it is missing; else throws the failure. */
  protected abstract void createIfMissing(SQLException failure) throws SQLException, LogException;

  /**
   * Runs the migrations.
   *
   * @param version the last one to run
   * @param again whether an attempt has failed
   */
  protected abstract void migrate(int version, boolean again) throws FlywayException;

  /**
   * Opens the log. Creates the database and its tables if they are missing and the user may.
   *
   * @throws LogException.Unavailable if the database cannot be reached, or rejects
   * @throws LogException.Corrupt if it holds tables that aren't Rowan's, or a newer Rowan's
   */
  public abstract SharedLog openLog() throws LogException;

  /** Creates what is missing, and opens the pool. */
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

  /** Reads the store's version, and fails unless the names are free or Rowan's. */
  private void examine(Connection connection, int wanted) throws SQLException, LogException {
    version = Ownership.examine(this, connection, wanted).check();
    if (wanted == Schema.LOG && !Schema.behind(version, wanted, name)) {
      hasHistory = version >= Schema.HISTORY && ownsHistory(connection);
    }
  }

  private void examine(int wanted) throws SQLException, LogException {
    try (Connection connection = openingSource().getConnection()) {
      examine(connection, wanted);
    }
  }

  /** Holds no connection while Flyway runs, because Flyway may need all that the user may have. */
  private void migrateTo(int wanted) throws SQLException, LogException {
    for (int attempt = 1; Schema.behind(version, wanted, name); attempt++) {
      if (attempt > MIGRATION_ATTEMPTS) {
        throw new LogException.Corrupt(
            ("%s: the table %s records migration %d, but the table store doesn't. Restore all of"
                    + " Rowan's tables from one backup, or drop them all to begin an empty store")
                .formatted(name, Schema.RECORD, version + 1),
            null);
      }
      migrate(wanted, attempt);
      examine(wanted);
    }
  }

  /**
   * Whether the tables of a store's history are Rowan's. An older Rowan may have taken over another
   * program's table. The log then works without the history, and touches none of its tables.
   */
  final boolean ownsHistory(Connection connection) throws SQLException {
    if (historyRejected) {
      return false;
    }
    String rejection = Ownership.examine(this, connection, Schema.HISTORY).rejection();
    if (rejection != null) {
      historyRejected = true;
      LOG.atWarn().addKeyValue("reason", rejection).log("the store's history is not used");
    }
    return rejection == null;
  }

  /**
   * Checks the names of all tables, the history's included, and creates nothing. Call it before
   * {@link #openLog} if a history will be kept, so that a rejection leaves no new store behind.
   *
   * @throws LogException.Corrupt if another program has one of the names
   */
  public final void checkNamesWithHistory() throws LogException {
    try (Connection connection = openingSource().getConnection()) {
      findTables(connection);
      int _ = Ownership.examine(this, connection, Schema.HISTORY).check();
    } catch (SQLException e) {
      if (!isNothingThere(e)) {
        throw errors.translate(e, "connecting to " + name);
      }
    }
  }

  /** Whether the store had the history's tables when it was opened. */
  final boolean hasHistory() {
    return hasHistory;
  }

  /** Creates the history's tables if they are missing. */
  final void addHistory() throws LogException {
    try {
      examine(Schema.HISTORY);
      boolean follower = version < Schema.HISTORY && isFollower();
      migrateTo(Schema.HISTORY);
      if (follower) {
        // The migration has set the plain version.
        try (Connection connection = openingSource().getConnection()) {
          markFollower(connection, true);
        }
      }
      historyRejected = false;
    } catch (SQLException e) {
      throw errors.translate(e, "connecting to " + name);
    }
  }

  private boolean isFollower() throws SQLException {
    try (Connection connection = openingSource().getConnection()) {
      return Schema.isFollower(Math.toIntExact(sql().number(connection, Rendered.SCHEMA_VERSION)));
    }
  }

  /** Adds {@link Schema#FOLLOWER} to the stored version or subtracts it, unless that is done. */
  final void markFollower(Connection connection, boolean follows) throws SQLException {
    int from = follows ? 0 : Schema.FOLLOWER;
    if ((sql().number(connection, Rendered.SCHEMA_VERSION) >= Schema.FOLLOWER) == follows) {
      return;
    }
    int step = follows ? Schema.FOLLOWER : -Schema.FOLLOWER;
    sql().update(connection, Rendered.MOVE_SCHEMA_VERSION, step, from, from + Schema.HISTORY);
  }

  /** Fails only at the last attempt: Flyway may fail where several instances start at once. */
  private void migrate(int version, int attempt) throws LogException {
    try {
      migrate(version, attempt > 1);
    } catch (FlywayException e) {
      if (attempt == MIGRATION_ATTEMPTS) {
        throw migrationFailed(e);
      }
      LOG.atInfo()
          .addKeyValue("error", e.getMessage())
          .log("creating the tables failed, trying again");
    }
  }

  private LogException migrationFailed(FlywayException e) {
    String doing = "creating the tables of " + name;
    Throwable cause = e;
    while (cause != null && !(cause instanceof SQLException)) {
      cause = cause.getCause();
    }
    if (!(cause instanceof SQLException error)) {
      return new LogException.Corrupt(doing, e);
    }
    return errors.isNotPermitted(error)
        ? new LogException.Unavailable(
            doing + ": the user needs " + rights + ": " + error.getMessage(), e)
        : errors.translate(error, doing);
  }

  /**
   * Checks that the database holds a store, and creates nothing.
   *
   * @throws LogException.Unavailable if there is none, or the database cannot be reached
   */
  public final void checkExists() throws LogException {
    try (Connection connection = openingSource().getConnection()) {
      findTables(connection);
      if (Ownership.version(this, connection) == 0) {
        throw new LogException.Unavailable(
            name + " holds no store of Rowan's", new SQLException("no table store"));
      }
    } catch (SQLException e) {
      throw errors.translate(e, "connecting to " + name);
    }
  }

  /**
   * Looks for a store that has been written to, and creates nothing.
   *
   * @param buckets whose meta rows the summary contains
   */
  public final @Nullable StoreSummary findStore(List<String> buckets) throws LogException {
    try (Connection connection = openingSource().getConnection()) {
      findTables(connection);
      return Ownership.version(this, connection) > 0
          ? StoreSummary.read(connection, sql(), buckets, 0, false)
          : null;
    } catch (SQLException e) {
      if (isNothingThere(e)) {
        return null;
      }
      throw errors.translate(e, "looking for a store in " + name);
    }
  }

  /** Whether the server rejects this user for lack of a right. */
  public final boolean deniesAccess() {
    try (Connection connection = openingSource().getConnection()) {
      findTables(connection);
      int _ = Ownership.version(this, connection);
      return false;
    } catch (SQLException e) {
      return errors.isNotPermitted(e);
    }
  }

  /** Counts the live keys of a store that exists. Reads the whole log. */
  public final long countKeys() throws LogException {
    try (Connection connection = source().getConnection()) {
      findTables(connection);
      return sql().number(connection, Rendered.COUNT_KEYS);
    } catch (SQLException e) {
      throw errors.translate(e, "counting the keys in " + name);
    }
  }

  /** Opens kine's table in this database for reading. */
  public final KineTable openKine() throws LogException {
    return KineTable.ofServer(kineSource(), kineSql(), name, errors::translate, this::beginKine);
  }

  /**
   * Looks for kine's table.
   *
   * @throws LogException.Unavailable also if this user may not read the table
   */
  public final @Nullable KineSummary findKine() throws LogException {
    try {
      return readKine(kineSource().getConnection());
    } catch (SQLException e) {
      if (isNothingThere(e)) {
        return null;
      }
      throw errors.translate(e, "looking for kine's table in " + name);
    }
  }

  private KineSummary readKine(Connection connection) throws SQLException, LogException {
    try {
      connection.setAutoCommit(false);
      beginKine(connection);
      return KineSummary.read(connection, kineSql());
    } catch (SQLException e) {
      if (errors.isNotPermitted(e)) {
        // The kine that wrote the table may have had another user.
        throw new LogException.Unavailable(
            "looking for kine's data in "
                + name
                + ": the user needs the right SELECT on the table kine: "
                + e.getMessage(),
            e);
      }
      throw e;
    } finally {
      KineTable.close(connection);
    }
  }

  /** Whether this user has no data in the database. Without rights, the user never wrote any. */
  private boolean isNothingThere(SQLException e) {
    return errors.isTableMissing(e)
        || errors.isDatabaseMissing(e)
        || errors.isNotPermitted(e)
        // A pooler's message.
        || String.valueOf(e.getMessage()).contains("no such database");
  }
}
