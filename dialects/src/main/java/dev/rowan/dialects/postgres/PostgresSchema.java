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
 * The schema that contains the store's tables. PostgreSQL-specific statements put table names in
 * braces, and this class qualifies them:
 *
 * <pre>
 * SELECT key FROM {log}    is sent as    SELECT key FROM "public".log
 * </pre>
 *
 * <p>As a result, no statement depends on the connection's {@code search_path}, which another
 * client may have changed if there is a pooler. Thread-safe.
 */
final class PostgresSchema {
  /**
   * The default schema. For compatibility, a store in this schema uses the same notification
   * channel and lock ID as early releases, which didn't support schemas.
   */
  private static final String DEFAULT = "public";

  private static final Pattern TABLE = Pattern.compile("\\{([a-z_]+)}");

  /**
   * Selects the first schema on the search path that contains Rowan's {@code store} table, or else
   * the schema in which new tables are created.
   */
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

  /**
   * If the given schema contains no store, selects the other schemas that do. Requires no
   * privileges on those schemas.
   */
  private static final String OTHER_STORES =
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

  /**
   * Maps each statement template to its schema-qualified form. There are about thirty templates.
   */
  private final Map<String, String> statements = new ConcurrentHashMap<>();

  PostgresSchema(String name) throws SQLException {
    if (name.contains("'")) {
      throw new SQLException("schema names that contain ' are not supported");
    }
    this.name = name;
    this.sql = Sql.postgres(name);
  }

  /**
   * Sets the search path for the current transaction. Behind a pooler, the connection may still
   * have another client's path.
   *
   * @param path the endpoint's search path, or null to use the default of the user or database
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
   * Finds the store's schema on a search path.
   *
   * @param path the search path, as for {@link #setPath}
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
              "the user's search_path contains no existing schema; name one in the "
                  + "endpoint, as in ?currentSchema=public");
        }
        return new PostgresSchema(found);
      }
    } finally {
      connection.rollback();
      connection.setAutoCommit(true);
    }
  }

  /**
   * Throws if this schema contains no store but another schema does, which indicates that the
   * user's search path has changed.
   */
  void checkNoStoreElsewhere(Connection connection) throws SQLException {
    try (PreparedStatement select = connection.prepareStatement(OTHER_STORES)) {
      select.setString(1, name);
      try (ResultSet result = select.executeQuery()) {
        String others = result.next() ? result.getString(1) : null;
        if (others != null) {
          throw new SQLException(
              ("this user's search_path resolves to the schema %1$s, which has no store, "
                      + "but %2$s has one. Name the right schema in the endpoint, with "
                      + "currentSchema=NAME. currentSchema=%1$s creates an empty store")
                  .formatted(name, others));
        }
      }
    }
  }

  String name() {
    return name;
  }

  /** Returns the statements that are common to all databases, rendered for this schema. */
  Sql sql() {
    return sql;
  }

  /** Replaces the table names in braces with schema-qualified names. */
  String qualify(String withBraces) {
    String known = statements.get(withBraces);
    return known == null ? statements.computeIfAbsent(withBraces, this::replaceBraces) : known;
  }

  private String replaceBraces(String withBraces) {
    String quoted = sql.table("");
    return TABLE.matcher(withBraces).replaceAll(Matcher.quoteReplacement(quoted) + "$1");
  }

  /** Returns the channel on which instances notify each other of appends. */
  String channel() {
    return name.equals(DEFAULT) ? "rowan" : "rowan_" + Integer.toHexString(name.hashCode());
  }

  /** Returns the ID of the advisory lock that serves as the write lock. */
  long writeLock() {
    // An arbitrary number that no other application in the database is likely to use as a lock ID.
    long lock = 0x526f77616e547572L;
    return name.equals(DEFAULT) ? lock : lock ^ name.hashCode();
  }
}
