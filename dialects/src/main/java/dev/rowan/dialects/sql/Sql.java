package dev.rowan.dialects.sql;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Provides the {@link RenderedStatement} statements for one database, without loading any jOOQ
 * classes. Thread-safe.
 */
public final class Sql {
  /** The placeholder for the PostgreSQL schema in rendered statements. */
  static final String SCHEMA_PLACEHOLDER = "$schema";

  private final Dialect dialect;
  private final @Nullable String schema;
  private final Map<RenderedStatement, String> statements = new EnumMap<>(RenderedStatement.class);

  /** The supported SQL dialects. MariaDB uses the same statements as MySQL. */
  public enum Dialect {
    SQLITE,
    POSTGRES,
    MYSQL;

    /**
     * Returns the name of the resource that contains this dialect's rendered statements, relative
     * to this class.
     */
    String file() {
      return name().toLowerCase(Locale.ROOT) + ".sql";
    }
  }

  private static final class OfSqlite {
    static final Sql SQL = new Sql(Dialect.SQLITE, null);
  }

  private Sql(Dialect dialect, @Nullable String schema) {
    this.dialect = dialect;
    this.schema = schema;
    List<String> lines = read(dialect.file());
    // Each statement is preceded by a comment line that contains its name.
    for (int i = 0; i < lines.size(); i += 2) {
      String text = lines.get(i + 1).replace('"' + SCHEMA_PLACEHOLDER + "\".", table(""));
      statements.put(RenderedStatement.valueOf(lines.get(i).substring("-- ".length())), text);
    }
  }

  public static Sql sqlite() {
    return OfSqlite.SQL;
  }

  public static Sql mysql() {
    return new Sql(Dialect.MYSQL, null);
  }

  /**
   * Returns the statements for PostgreSQL.
   *
   * @param schema the schema of Rowan's tables, or null to use the connection's search path
   */
  public static Sql postgres(@Nullable String schema) {
    return new Sql(Dialect.POSTGRES, schema);
  }

  private static List<String> read(String file) {
    try (InputStream in = Objects.requireNonNull(Sql.class.getResourceAsStream(file), file)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public Dialect dialect() {
    return dialect;
  }

  @Nullable String schema() {
    return schema;
  }

  /**
   * Returns a table's name as it appears in statements, qualified with the schema if there is one.
   */
  public String table(String name) {
    return schema == null ? name : '"' + schema.replace("\"", "\"\"") + "\"." + name;
  }

  public String text(RenderedStatement statement) {
    return Objects.requireNonNull(statements.get(statement), statement.name());
  }

  /** Prepares a statement and binds the given values to its first parameters. */
  public PreparedStatement prepare(
      Connection connection, RenderedStatement statement, long... values) throws SQLException {
    PreparedStatement prepared = connection.prepareStatement(text(statement));
    try {
      for (int i = 0; i < values.length; i++) {
        prepared.setLong(i + 1, values[i]);
      }
      return prepared;
    } catch (SQLException e) {
      prepared.close();
      throw e;
    }
  }

  /** Runs a query that selects a single number. Returns 0 if the result is empty. */
  public long number(Connection connection, RenderedStatement query, long... values)
      throws SQLException {
    try (PreparedStatement select = prepare(connection, query, values);
        ResultSet result = select.executeQuery()) {
      return result.next() ? result.getLong(1) : 0;
    }
  }

  /** Runs a statement that modifies data. */
  public void update(Connection connection, RenderedStatement statement, long... values)
      throws SQLException {
    try (PreparedStatement update = prepare(connection, statement, values)) {
      update.executeUpdate();
    }
  }
}
