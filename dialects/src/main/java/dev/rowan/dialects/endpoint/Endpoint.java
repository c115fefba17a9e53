package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.TextFile;
import dev.rowan.dialects.mysql.MysqlDatabase;
import dev.rowan.dialects.postgres.PostgresDatabase;
import dev.rowan.dialects.server.ServerDatabase;
import dev.rowan.dialects.sqlite.ExistingFile;
import dev.rowan.dialects.sqlite.ReadOnlyFile;
import dev.rowan.dialects.sqlite.SqliteLog;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The location of the log, parsed from the URL that an operator configures. Immutable. */
public sealed interface Endpoint {
  /** The file in the data directory, if no endpoint is configured. */
  String DEFAULT_FILE = "rowan.db";

  /** A scheme that messages may contain. Other text before a colon may be part of a password. */
  Pattern SCHEME = Pattern.compile("(jdbc:)?[a-z][a-z0-9+.-]*");

  /** Directory for temporary files if the store isn't a file. */
  Path TEMPORARY = Path.of(System.getProperty("java.io.tmpdir"));

  /**
   * Parses an endpoint.
   *
   * <ul>
   *   <li>empty or {@code sqlite}: the file {@value #DEFAULT_FILE} in the data directory
   *   <li>{@code sqlite:///var/lib/state.db}, {@code sqlite://./state.db}
   *   <li>{@code postgres://user:password@h1:5432,h2/database?sslmode=verify-full}, also with
   *       {@code postgresql://} and {@code jdbc:postgresql://}
   *   <li>{@code mysql://user:password@h1:3306,h2/database?sslmode=verify-full}, also with {@code
   *       mariadb://}, {@code jdbc:mysql://} and {@code jdbc:mariadb://}; and in the Go driver's
   *       format, {@code mysql://user:password@tcp(h1:3306)/database}
   * </ul>
   *
   * @throws IllegalArgumentException if Rowan can't use it; the message says why, without the
   *     password
   */
  static Endpoint parse(String endpoint, Path dataDir) {
    return parse(endpoint, dataDir, Map.of());
  }

  /**
   * Takes an endpoint apart, as {@link #parse(String, Path)} does.
   *
   * @param options options of a URL, by PostgreSQL's names, that count where it hasn't got them
   */
  static Endpoint parse(String endpoint, Path dataDir, Map<String, String> options) {
    return parse(endpoint, dataDir, options, Map.of());
  }

  /**
   * Parses an endpoint, as {@link #parse(String, Path, Map)} does.
   *
   * @param env the process's variables, of which libpq's complete a PostgreSQL URL
   */
  static Endpoint parse(
      String endpoint, Path dataDir, Map<String, String> options, Map<String, String> env) {
    String trimmed = TextFile.value(endpoint).strip();
    if (trimmed.isEmpty() || trimmed.equals("sqlite") || trimmed.equals("sqlite://")) {
      return new Sqlite(dataDir.resolve(DEFAULT_FILE));
    }
    int colon = trimmed.indexOf("://");
    String scheme = colon < 0 ? "" : trimmed.substring(0, colon).toLowerCase(Locale.ROOT);
    String rest = colon < 0 ? "" : trimmed.substring(colon + "://".length());
    return switch (scheme) {
      case "sqlite" -> SqliteUrl.parse(rest);
      case "postgres", "postgresql", "jdbc:postgresql" ->
          new PostgresUrl(rest).endpoint(options, env, scheme.startsWith("jdbc:"));
      case "mysql", "mariadb", "jdbc:mysql", "jdbc:mariadb" -> MysqlUrl.parse(rest, options);
      case "litestream" ->
          throw new IllegalArgumentException(
              "the endpoint's scheme litestream:// is not supported: use sqlite://, and run"
                  + " Litestream as a separate process for the same file");
      default ->
          throw new IllegalArgumentException(
              "the endpoint's scheme "
                  + (SCHEME.matcher(scheme).matches()
                      ? scheme + ":// is not supported"
                      : "is missing")
                  + "; use sqlite://, postgres://, mariadb:// or mysql://");
    };
  }

  /**
   * Opens the log, and creates it if it is missing.
   *
   * @param unsafeNoFsync whether commits skip the wait for this machine's disk. A database server
   *     ignores it
   */
  RevisionLog open(boolean unsafeNoFsync) throws LogException;

  /**
   * Opens a log for reading, and creates nothing.
   *
   * @throws LogException.Unavailable if there is no store of Rowan's
   */
  RevisionLog openExisting() throws LogException;

  /**
   * Opens a log as {@link #openExisting} does, to read its past. It {@linkplain
   * LogScans#mayBeBehind may be behind}.
   */
  default RevisionLog openPast() throws LogException {
    return openExisting();
  }

  /** Opens kine's table in this database. */
  KineTable openKine() throws LogException;

  /**
   * Looks for a store that has been written to. Takes no lock, and creates nothing.
   *
   * @param buckets whose meta rows the summary contains
   */
  @Nullable StoreSummary findStore(List<String> buckets) throws LogException;

  /** Looks for kine's table in this database, and creates nothing. */
  @Nullable KineSummary findKine() throws LogException;

  /** Counts the live keys of a store that {@link #findStore} found. Reads the whole log. */
  long countKeys() throws LogException;

  /** The directory for temporary files as large as the store: next to it if it is a file. */
  Path spoolFolder();

  record Sqlite(Path file) implements Endpoint {
    @Override
    public RevisionLog open(boolean unsafeNoFsync) throws LogException {
      return SqliteLog.open(file, !unsafeNoFsync);
    }

    @Override
    public RevisionLog openExisting() throws LogException {
      return ExistingFile.open(file);
    }

    @Override
    public RevisionLog openPast() throws LogException {
      return ExistingFile.openAny(file);
    }

    @Override
    public KineTable openKine() throws LogException {
      return ReadOnlyFile.openKine(file);
    }

    @Override
    public @Nullable StoreSummary findStore(List<String> buckets) throws LogException {
      return ReadOnlyFile.findStore(file, buckets);
    }

    @Override
    public @Nullable KineSummary findKine() throws LogException {
      return ReadOnlyFile.findKine(file);
    }

    @Override
    public long countKeys() throws LogException {
      return ReadOnlyFile.countKeys(file);
    }

    @Override
    public Path spoolFolder() {
      Path folder = file.toAbsolutePath().getParent();
      return folder == null ? TEMPORARY : folder;
    }

    @Override
    public String toString() {
      return file.toString();
    }
  }

  /** A database on a server. */
  sealed interface Server extends Endpoint {
    /** The database that the endpoint names. */
    ServerDatabase server();

    /** Settings that have no effect or a surprising one, for the log. */
    List<String> warnings();

    /** Where Rowan's store is or will be. Creates nothing. */
    default Server store() throws LogException {
      return this;
    }

    /** Whether the server denies this user the database, so that it may hold a store unseen. */
    default boolean deniesAccess() {
      return server().deniesAccess();
    }

    /** Whether a store is known to be in one of the {@link OtherPlaces}. */
    default boolean isElsewhere() {
      try {
        return !store().equals(this);
      } catch (LogException e) {
        return false;
      }
    }

    @Override
    default @Nullable StoreSummary findStore(List<String> buckets) throws LogException {
      return store().server().findStore(buckets);
    }

    @Override
    default long countKeys() throws LogException {
      return store().server().countKeys();
    }

    /** Rejects if another program has a name that a store with a history needs. Creates nothing. */
    default void checkNamesWithHistory() throws LogException {
      store().server().checkNamesWithHistory();
    }

    @Override
    default SharedLog open(boolean unsafeNoFsync) throws LogException {
      return store().openLog();
    }

    @Override
    default SharedLog openExisting() throws LogException {
      store().server().checkExists();
      return store().openLog();
    }

    private SharedLog openLog() throws LogException {
      SharedLog log = server().openLog();
      for (String warning : warnings()) {
        LoggerFactory.getLogger(Endpoint.class)
            .atWarn()
            .addKeyValue("reason", warning)
            .log("check a setting of the database");
      }
      return log;
    }

    @Override
    default KineTable openKine() throws LogException {
      return server().openKine();
    }

    @Override
    default @Nullable KineSummary findKine() throws LogException {
      return server().findKine();
    }

    @Override
    default Path spoolFolder() {
      return TEMPORARY;
    }
  }

  /**
   * A PostgreSQL database. Endpoints are equal if their hosts, databases and properties are.
   *
   * @param hosts as in {@code h1:5432,h2,/run/postgresql}
   * @param properties of the driver, by its names, including user and password; and Rowan's own,
   *     such as {@code password_file} and {@code pooler}
   */
  record Postgres(
      String hosts,
      String database,
      Map<String, String> properties,
      List<String> warnings,
      OtherPlaces others)
      implements Server {
    public Postgres {
      properties = Map.copyOf(properties);
      warnings = List.copyOf(warnings);
    }

    public Postgres(String hosts, String database, Map<String, String> properties) {
      this(hosts, database, properties, List.of(), new OtherPlaces(List.of()));
    }

    Postgres in(String other) {
      return new Postgres(hosts, other, properties, warnings, new OtherPlaces(others.in(other)));
    }

    Postgres or(List<OtherPlaces.Place> places) {
      return new Postgres(hosts, database, properties, warnings, new OtherPlaces(places));
    }

    Postgres warning(String warning) {
      List<String> all = Stream.concat(warnings.stream(), Stream.of(warning)).toList();
      return new Postgres(hosts, database, properties, all, others);
    }

    @Override
    public ServerDatabase server() {
      return postgres();
    }

    PostgresDatabase postgres() {
      return new PostgresDatabase(hosts, database, properties);
    }

    @Override
    public Server store() throws LogException {
      return others.choose(this);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Postgres that
          && hosts.equals(that.hosts)
          && database.equals(that.database)
          && properties.equals(that.properties);
    }

    @Override
    public int hashCode() {
      return Objects.hash(hosts, database, properties);
    }

    /** Without the properties: passwords are among them. */
    @Override
    public String toString() {
      return "postgres://" + hosts + "/" + database;
    }
  }

  /**
   * A MySQL or MariaDB database.
   *
   * @param hosts as in {@code h1:3306,h2,/run/mysqld/mysqld.sock}
   * @param properties of the driver, by its names, including user and password; and Rowan's own
   *     {@code password_file}
   */
  record Mysql(String hosts, String database, Map<String, String> properties, List<String> warnings)
      implements Server {
    public Mysql {
      properties = Map.copyOf(properties);
      warnings = List.copyOf(warnings);
    }

    public Mysql(String hosts, String database, Map<String, String> properties) {
      this(hosts, database, properties, List.of());
    }

    @Override
    public ServerDatabase server() {
      return new MysqlDatabase(hosts, database, properties);
    }

    /** Without the properties: passwords are among them. */
    @Override
    public String toString() {
      return "mysql://" + hosts + "/" + database;
    }
  }
}
