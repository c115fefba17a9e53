package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.TextFile;
import dev.rowan.dialects.server.ServerDatabase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Parses the endpoint of kine's database. The format is the same as for Rowan's endpoints, but kine
 * and K3s default to the database {@value #DEFAULT_DATABASE}. With PostgreSQL, they also convert
 * the database name in the URL's path to lower case, and ignore PGDATABASE.
 */
public final class KineEndpoint {
  private static final String DEFAULT_DATABASE = "kubernetes";

  /** Options that make Rowan's endpoint ignore PGDATABASE, as kine does. */
  public static final Map<String, String> OPTIONS = Map.of("dbname", PostgresUrl.DEFAULT_DATABASE);

  /** Matches a MySQL endpoint that explicitly names Rowan's default database. */
  private static final Pattern EXPLICIT_DEFAULT_DATABASE = Pattern.compile("[^/]/rowan([?&]|$)");

  private static final String SQLITE = "sqlite://";

  private static final String MYSQL_SOCKET = "/var/run/mysqld/mysqld.sock";

  private KineEndpoint() {}

  /**
   * Converts kine's connection limit into an endpoint option, raising it to the minimum that Rowan
   * needs. Returns no option if the limit is 0.
   */
  public static Map<String, String> connections(long limit) {
    int raised = Math.clamp(limit, ServerDatabase.CONNECTIONS_MIN, Short.MAX_VALUE);
    return limit == 0 ? Map.of() : Map.of(ServerDatabase.CONNECTIONS_MAX, Integer.toString(raised));
  }

  /**
   * Parses an endpoint, as {@link Endpoint#parse} does.
   *
   * @throws IllegalArgumentException if Rowan can't use it
   */
  public static Endpoint parse(String endpoint, Path dataDir) {
    return parse(endpoint, dataDir, Map.of());
  }

  /** Parses an endpoint, taking defaults from the given environment variables. */
  public static Endpoint parse(String endpoint, Path dataDir, Map<String, String> env) {
    // The SQLite options are irrelevant, because kine's file is only read.
    String complete = withoutUnsupported(complete(endpoint), _ -> {});
    return of(complete, Endpoint.parse(complete, dataDir, OPTIONS, env));
  }

  /**
   * Removes the options of an SQLite endpoint that kine accepts but Rowan doesn't.
   *
   * @param removed receives the names of the removed options
   */
  public static String withoutUnsupported(String endpoint, Consumer<String> removed) {
    return endpoint.startsWith(SQLITE) ? SqliteUrl.withoutUnsupported(endpoint, removed) : endpoint;
  }

  /** Adds kine's default user, password and host to an endpoint that consists of only a scheme. */
  public static String complete(String endpoint) {
    String trimmed = TextFile.value(endpoint).strip();
    return switch (trimmed) {
      case "postgres://", "postgresql://" -> "postgres://postgres:postgres@localhost/";
      // Current kine releases use the Unix socket and earlier ones used TCP, so list both.
      case "mysql://" ->
          Files.exists(Path.of(MYSQL_SOCKET))
              ? "mysql://root@127.0.0.1," + MYSQL_SOCKET.replace("/", "%2F") + "/"
              : "mysql://root@127.0.0.1/";
      default -> trimmed;
    };
  }

  /**
   * Returns the endpoint at which kine stores its data.
   *
   * @param endpoint the endpoint as it was passed to kine
   * @param parsed the same endpoint as parsed by Rowan
   */
  public static Endpoint of(String endpoint, Endpoint parsed) {
    String text = endpoint.strip();
    return switch (parsed) {
      case Endpoint.Mysql(var hosts, var database, var properties, var warnings)
          when database.equals(MysqlUrl.DEFAULT_DATABASE)
              && !EXPLICIT_DEFAULT_DATABASE.matcher(text).find() ->
          new Endpoint.Mysql(hosts, DEFAULT_DATABASE, properties, warnings);
      case Endpoint.Postgres postgres -> {
        PostgresUrl url = new PostgresUrl(text.substring(text.indexOf("://") + "://".length()));
        String database = Objects.requireNonNullElse(url.databaseOfKine(), DEFAULT_DATABASE);
        yield database.equals(postgres.database()) ? postgres : postgres.withDatabase(database);
      }
      case Endpoint.Sqlite _ when text.startsWith(SQLITE) -> {
        Path file = SqliteUrl.fileOfKine(text.substring(SQLITE.length()));
        yield Files.exists(file) ? new Endpoint.Sqlite(file) : parsed;
      }
      case Endpoint.Sqlite _, Endpoint.Mysql _ -> parsed;
    };
  }
}
