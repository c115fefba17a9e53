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
 * The endpoint of kine's database. It has the format of Rowan's endpoints. But without a database
 * name, kine and K3s use the database {@value #DEFAULT_DATABASE}. In PostgreSQL, they use the lower
 * case of a name in the URL's path, and ignore PGDATABASE.
 */
public final class KineEndpoint {
  private static final String DEFAULT_DATABASE = "kubernetes";

  /** Options with which Rowan's endpoint ignores PGDATABASE, as kine does. */
  public static final Map<String, String> OPTIONS = Map.of("dbname", PostgresUrl.DEFAULT_DATABASE);

  /** A MySQL endpoint that names Rowan's default database explicitly. */
  private static final Pattern NAMED = Pattern.compile("[^/]/rowan([?&]|$)");

  private static final String SQLITE = "sqlite://";

  private static final String MYSQL_SOCKET = "/var/run/mysqld/mysqld.sock";

  private KineEndpoint() {}

  /** The option for kine's limit of connections, raised to what Rowan needs. None for 0. */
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

  /** The same, with the process's variables. */
  public static Endpoint parse(String endpoint, Path dataDir, Map<String, String> env) {
    // A command only reads the file, so none of SQLite's options applies.
    String complete = withoutUnsupported(complete(endpoint), _ -> {});
    return of(complete, Endpoint.parse(complete, dataDir, OPTIONS, env));
  }

  /**
   * Removes the options of a SQLite endpoint that kine accepts and Rowan doesn't.
   *
   * @param removed receives their names
   */
  public static String withoutUnsupported(String endpoint, Consumer<String> removed) {
    return endpoint.startsWith(SQLITE) ? SqliteUrl.withoutUnsupported(endpoint, removed) : endpoint;
  }

  /** Adds kine's default user, password and host to an endpoint that is only a scheme. */
  public static String complete(String endpoint) {
    String trimmed = TextFile.value(endpoint).strip();
    return switch (trimmed) {
      case "postgres://", "postgresql://" -> "postgres://postgres:postgres@localhost/";
      // kine uses the unix socket where earlier releases used TCP, so both count.
      case "mysql://" ->
          Files.exists(Path.of(MYSQL_SOCKET))
              ? "mysql://root@127.0.0.1," + MYSQL_SOCKET.replace("/", "%2F") + "/"
              : "mysql://root@127.0.0.1/";
      default -> trimmed;
    };
  }

  /**
   * The endpoint at which kine keeps its data.
   *
   * @param endpoint as it was given to kine
   * @param parsed the same, as Rowan understands it
   */
  public static Endpoint of(String endpoint, Endpoint parsed) {
    String text = endpoint.strip();
    return switch (parsed) {
      case Endpoint.Mysql(var hosts, var database, var properties, var warnings)
          when database.equals(MysqlUrl.DEFAULT_DATABASE) && !NAMED.matcher(text).find() ->
          new Endpoint.Mysql(hosts, DEFAULT_DATABASE, properties, warnings);
      case Endpoint.Postgres postgres -> {
        PostgresUrl url = new PostgresUrl(text.substring(text.indexOf("://") + "://".length()));
        String database = Objects.requireNonNullElse(url.databaseOfKine(), DEFAULT_DATABASE);
        yield database.equals(postgres.database()) ? postgres : postgres.in(database);
      }
      case Endpoint.Sqlite _ when text.startsWith(SQLITE) -> {
        Path file = SqliteUrl.fileOfKine(text.substring(SQLITE.length()));
        yield Files.exists(file) ? new Endpoint.Sqlite(file) : parsed;
      }
      case Endpoint.Sqlite _, Endpoint.Mysql _ -> parsed;
    };
  }
}
