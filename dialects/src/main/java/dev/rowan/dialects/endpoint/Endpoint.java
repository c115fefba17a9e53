package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.KineWriter;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.TextFile;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.mysql.MysqlDatabase;
import dev.rowan.dialects.mysql.MysqlTls;
import dev.rowan.dialects.postgres.PostgresDatabase;
import dev.rowan.dialects.server.ServerDatabase;
import dev.rowan.dialects.sqlite.ExistingFile;
import dev.rowan.dialects.sqlite.KineFile;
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
  /** The name of the file in the data directory that is used if no endpoint is configured. */
  String DEFAULT_FILE = "rowan.db";

  /**
   * Matches a scheme that is safe to quote in messages. Any other text before a colon may be part
   * of a password.
   */
  Pattern SCHEME = Pattern.compile("(jdbc:)?[a-z][a-z0-9+.-]*");

  /** The directory for temporary files if the store isn't a file. */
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
   * Parses an endpoint, as {@link #parse(String, Path)} does.
   *
   * @param options default URL options, under their PostgreSQL names, which apply unless the URL
   *     sets them
   */
  static Endpoint parse(String endpoint, Path dataDir, Map<String, String> options) {
    return parse(endpoint, dataDir, options, Map.of());
  }

  /**
   * Parses an endpoint, as {@link #parse(String, Path, Map)} does.
   *
   * @param env the environment variables. Those that libpq defines supply defaults for a PostgreSQL
   *     URL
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
   * Opens the log, creating it if it doesn't exist.
   *
   * @param unsafeNoFsync whether commits skip the fsync to the local disk. Ignored for a database
   *     server
   */
  DatabaseLog open(boolean unsafeNoFsync) throws LogException;

  /**
   * Opens an existing log for reading, without creating anything.
   *
   * @throws LogException.Unavailable if the database contains no Rowan store
   */
  DatabaseLog openExisting() throws LogException;

  /**
   * Opens a log as {@link #openExisting} does, in order to read past revisions. The log {@linkplain
   * LogScans#mayBeBehind may be out of date}.
   */
  default RevisionLog openForHistory() throws LogException {
    return openExisting();
  }

  /** Opens kine's table in this database. */
  KineTable openKine() throws LogException;

  /** Returns write access to kine's table. Creates the file or the database if it is missing. */
  KineWriter.Access accessKine() throws LogException;

  /**
   * Looks for a store that has been written to, without locking or creating anything.
   *
   * @param buckets the buckets whose meta rows are included in the summary
   */
  @Nullable StoreSummary findStore(List<String> buckets) throws LogException;

  /** Looks for kine's table in this database, without creating anything. */
  @Nullable KineSummary findKine() throws LogException;

  /** Counts the live keys of a store that {@link #findStore} found. Reads the whole log. */
  long countKeys() throws LogException;

  /**
   * Returns the directory for temporary files that may be as large as the store. If the store is a
   * file, this is the directory that contains it.
   */
  Path spoolDirectory();

  record Sqlite(Path file) implements Endpoint {
    @Override
    public DatabaseLog open(boolean unsafeNoFsync) throws LogException {
      return SqliteLog.open(file, !unsafeNoFsync);
    }

    @Override
    public DatabaseLog openExisting() throws LogException {
      return ExistingFile.open(file);
    }

    @Override
    public RevisionLog openForHistory() throws LogException {
      return ExistingFile.openAny(file);
    }

    @Override
    public KineTable openKine() throws LogException {
      return ReadOnlyFile.openKine(file);
    }

    @Override
    public KineWriter.Access accessKine() throws LogException {
      return KineFile.access(file);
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
    public Path spoolDirectory() {
      Path directory = file.toAbsolutePath().getParent();
      return directory == null ? TEMPORARY : directory;
    }

    @Override
    public String toString() {
      return file.toString();
    }
  }

  /** A database on a server. */
  sealed interface Server extends Endpoint {
    /** Returns the database that the endpoint refers to. */
    ServerDatabase server();

    /** Returns the file with the client's certificate, or null if there is none. */
    @Nullable String certificateFile();

    /** Returns the file with the CAs that verify the server, or null if there is none. */
    @Nullable String authoritiesFile();

    /** Returns warnings to log about settings that have no effect or a surprising effect. */
    List<String> warnings();

    /** Returns the location where Rowan's store exists or will be created. Creates nothing. */
    default Server store() throws LogException {
      return this;
    }

    /**
     * Returns whether the server denies this user access to the database. If so, the database may
     * contain a store that Rowan can't see.
     */
    default boolean deniesAccess() {
      return server().deniesAccess();
    }

    /**
     * Returns whether the store is known to be in a fallback location, which is where the URL
     * points if environment variables are ignored ({@link LegacyLocations}).
     */
    default boolean isInAlternativeLocation() {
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

    /**
     * Throws if another application uses the name of any of Rowan's tables, including the history
     * tables. Creates nothing.
     */
    default void checkNamesWithHistory() throws LogException {
      store().server().checkNamesWithHistory();
    }

    @Override
    default FailoverLog open(boolean unsafeNoFsync) throws LogException {
      return store().openLog();
    }

    @Override
    default FailoverLog openExisting() throws LogException {
      store().server().checkExists();
      return store().openLog();
    }

    private FailoverLog openLog() throws LogException {
      FailoverLog log = server().openLog();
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
    default KineWriter.Access accessKine() throws LogException {
      return server().accessKine();
    }

    @Override
    default @Nullable KineSummary findKine() throws LogException {
      return server().findKine();
    }

    @Override
    default Path spoolDirectory() {
      return TEMPORARY;
    }
  }

  /**
   * A PostgreSQL database. Two endpoints are equal if they have the same hosts, database and
   * properties.
   *
   * @param hosts a comma-separated list, such as {@code h1:5432,h2,/run/postgresql}
   * @param properties the driver's properties under the driver's names, including user and
   *     password, and Rowan's own properties, such as {@code password_file} and {@code pooler}
   */
  record Postgres(
      String hosts,
      String database,
      Map<String, String> properties,
      List<String> warnings,
      LegacyLocations alternatives)
      implements Server {
    public Postgres {
      properties = Map.copyOf(properties);
      warnings = List.copyOf(warnings);
    }

    public Postgres(String hosts, String database, Map<String, String> properties) {
      this(hosts, database, properties, List.of(), new LegacyLocations(List.of()));
    }

    Postgres withDatabase(String other) {
      return new Postgres(
          hosts,
          other,
          properties,
          warnings,
          new LegacyLocations(alternatives.withDatabase(other)));
    }

    Postgres withAlternatives(List<LegacyLocations.Location> places) {
      return new Postgres(hosts, database, properties, warnings, new LegacyLocations(places));
    }

    Postgres warning(String warning) {
      List<String> all = Stream.concat(warnings.stream(), Stream.of(warning)).toList();
      return new Postgres(hosts, database, properties, all, alternatives);
    }

    @Override
    public ServerDatabase server() {
      return postgres();
    }

    @Override
    public @Nullable String certificateFile() {
      return properties.get("sslcert");
    }

    @Override
    public @Nullable String authoritiesFile() {
      return properties.get("sslrootcert");
    }

    PostgresDatabase postgres() {
      return new PostgresDatabase(hosts, database, properties);
    }

    @Override
    public Server store() throws LogException {
      return alternatives.choose(this);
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

    /** Omits the properties, because they include passwords. */
    @Override
    public String toString() {
      return "postgres://" + hosts + "/" + database;
    }
  }

  /**
   * A MySQL or MariaDB database.
   *
   * @param hosts a comma-separated list, such as {@code h1:3306,h2,/run/mysqld/mysqld.sock}
   * @param properties the driver's properties under the driver's names, including user and
   *     password, and Rowan's own {@code password_file}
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

    @Override
    public @Nullable String certificateFile() {
      return properties.get(MysqlTls.CERTIFICATE);
    }

    @Override
    public @Nullable String authoritiesFile() {
      return properties.get(MysqlTls.ROOT);
    }

    /** Omits the properties, because they include passwords. */
    @Override
    public String toString() {
      return "mysql://" + hosts + "/" + database;
    }
  }
}
