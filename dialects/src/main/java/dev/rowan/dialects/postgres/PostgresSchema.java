package dev.rowan.dialects.postgres;

import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The schema that holds the store's tables. PostgreSQL's own statements have tables in braces:
 *
 * <pre>
 * SELECT key FROM {log}    is sent as    SELECT key FROM "public".log
 * </pre>
 *
 * <p>So no statement depends on the connection's {@code search_path}. Behind a pooler another
 * client may have changed it. Any thread.
 */
final class PostgresSchema {
  /** Its instances use the channel and the lock of the first releases, which knew no schemas. */
  private static final String DEFAULT = "public";

  private static final Pattern TABLE = Pattern.compile("\\{([a-z_]+)}");

  /** The schema of the first {@code store} that is Rowan's, else the schema of new tables. */
  private static final String FIND =
      """
      SELECT coalesce(
        (SELECT n.nspname FROM unnest(current_schemas(false)) WITH ORDINALITY path (name, place)
            JOIN pg_namespace n ON n.nspname = path.name
            JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = 'store'
          WHERE 3 = (SELECT count(*) FROM pg_attribute WHERE attrelid = c.oid
            AND attname IN ('schema_version', 'cluster_id', 'forgotten_position'))
          ORDER BY path.place LIMIT 1),
        current_schema())
      """;

  /** The schemas with a store, unless the one that was found has one. Needs no rights on them. */
  private static final String ELSEWHERE =
      """
      WITH stores AS (
        SELECT n.nspname FROM pg_catalog.pg_namespace n
        JOIN pg_catalog.pg_class c ON c.relnamespace = n.oid AND c.relname = 'store'
        WHERE 3 = (SELECT count(*) FROM pg_catalog.pg_attribute WHERE attrelid = c.oid
          AND attname IN ('schema_version', 'cluster_id', 'forgotten_position')))
      SELECT string_agg(nspname, ', ' ORDER BY nspname) FROM stores
      WHERE NOT EXISTS (SELECT FROM stores WHERE nspname = ?)
      """;

  private final String name;
  private final Sql sql;

  /** Statements as they are sent, by the statements with braces. There are about thirty. */
  private final Map<String, String> statements = new ConcurrentHashMap<>();

  PostgresSchema(String name) throws SQLException {
    if (name.contains("'")) {
      throw new SQLException("a schema whose name has a ' is not supported");
    }
    this.name = name;
    this.sql = Sql.postgres(name);
  }

  /**
   * Sets the search path of the current transaction. Behind a pooler, the connection may have the
   * path of another client.
   *
   * @param path the endpoint's; null for the one that the user or the database has
   */
  static void setPath(Connection connection, @Nullable String path) throws SQLException {
    String set =
        path == null
            ? "SET LOCAL search_path TO DEFAULT"
            : "SELECT set_config('search_path', ?, true)";
    try (PreparedStatement statement = connection.prepareStatement(set)) {
      if (path != null) {
        statement.setString(1, path);
      }
      statement.execute();
    }
  }

  /**
   * Finds the schema by a search path.
   *
   * @param path as for {@link #setPath}
   */
  static PostgresSchema find(Connection connection, @Nullable String path) throws SQLException {
    connection.setAutoCommit(false);
    try (Statement statement = connection.createStatement()) {
      setPath(connection, path);
      try (ResultSet result = statement.executeQuery(FIND)) {
        result.next();
        String found = result.getString(1);
        if (found == null) {
          throw new SQLException(
              "the user's search_path names no schema that exists; name one in the endpoint, as in"
                  + " ?currentSchema=public");
        }
        return new PostgresSchema(found);
      }
    } finally {
      connection.rollback();
      connection.setAutoCommit(true);
    }
  }

  /** Fails if this schema has no store and another one has: the user's search path has changed. */
  void checkNoStoreElsewhere(Connection connection) throws SQLException {
    try (PreparedStatement select = connection.prepareStatement(ELSEWHERE)) {
      select.setString(1, name);
      try (ResultSet result = select.executeQuery()) {
        String others = result.next() ? result.getString(1) : null;
        if (others != null) {
          throw new SQLException(
              ("this user's search_path leads to the schema %1$s, which has no store, but %2$s has one."
                      + " Name the right schema in the endpoint, with currentSchema=NAME."
                      + " currentSchema=%1$s begins an empty store")
                  .formatted(name, others));
        }
      }
    }
  }

  String name() {
    return name;
  }

  /** The statements that all databases share. */
  Sql sql() {
    return sql;
  }

  /** Returns a statement as it is sent. */
  String qualify(String withBraces) {
    String known = statements.get(withBraces);
    return known == null ? statements.computeIfAbsent(withBraces, this::replaceBraces) : known;
  }

  private String replaceBraces(String withBraces) {
    String quoted = sql.table("");
    return TABLE.matcher(withBraces).replaceAll(Matcher.quoteReplacement(quoted) + "$1");
  }

  /** The channel on which instances notify each other of appends. */
  String channel() {
    return name.equals(DEFAULT) ? "rowan" : "rowan_" + Integer.toHexString(name.hashCode());
  }

  /** The number of the lock that an instance holds during its turn to append. */
  long turnLock() {
    // A random number, so that no other program in the database uses the same lock.
    long lock = 0x526f77616e547572L;
    return name.equals(DEFAULT) ? lock : lock ^ name.hashCode();
  }
}
