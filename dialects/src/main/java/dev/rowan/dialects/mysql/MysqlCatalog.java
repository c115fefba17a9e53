package dev.rowan.dialects.mysql;

import static dev.rowan.dialects.Schema.HISTORY;
import static dev.rowan.dialects.Schema.LOG;

import dev.rowan.dialects.Schema;
import dev.rowan.dialects.server.Catalog;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Describes the tables that Rowan expects in MySQL and MariaDB, and looks up existing tables with
 * those names in {@code information_schema}.
 */
final class MysqlCatalog implements Catalog {
  private static final List<Table> TABLES =
      List.of(
          Table.of(
              LOG,
              "log",
              "id bigint primary key, key longblob, create_revision bigint, version bigint,"
                  + " lease bigint, value longblob null"),
          Table.of(
              LOG,
              "head",
              "position bigint primary key, revision bigint, compact_revision bigint, token bigint"),
          Table.of(
              LOG,
              "meta",
              "bucket varchar primary key, id varbinary primary key, blob longblob null,"
                  + " position bigint",
              "meta_position"),
          Table.of(
              LOG,
              "instance",
              "id bigint primary key, member_id bigint, name text, client_urls text,"
                  + " joined datetime, seen datetime"),
          Table.of(
              LOG,
              "store",
              "one int primary key, schema_version int, cluster_id bigint, pruned_revision bigint,"
                  + " forgotten_position bigint"),
          Table.of(
              HISTORY,
              "history",
              "id bigint primary key, key varbinary, create_revision bigint, version bigint,"
                  + " lease bigint, end_revision bigint, value_bytes int",
              "history_key",
              "history_end",
              "history_deletion"),
          Table.of(HISTORY, "history_value", "id bigint primary key, value longblob"),
          Table.of(
              HISTORY,
              "history_state",
              "one int primary key, complete_from bigint, pruned_revision bigint, bytes bigint,"
                  + " excluded text"),
          Table.of(
              HISTORY, "moment", "revision bigint primary key, time_ms bigint", "moment_time"));

  /**
   * Selects the name and one attribute of each table. Names are converted to lower case only if
   * table names are case-insensitive. The server's own comparison can't be trusted, because it may
   * ignore case even where {@code History} and {@code history} are different tables.
   */
  private static final String SELECT =
      "SELECT IF(@@lower_case_table_names = 0, table_name, LOWER(table_name)), %s"
          + " FROM information_schema.%s WHERE table_schema = DATABASE() AND table_name IN ("
          + TABLES.stream().map(table -> "'" + table.name() + "', ").collect(Collectors.joining())
          + ("'" + Schema.MIGRATION_TABLE + "')");

  private static final String KINDS = SELECT.formatted("table_type", "tables");

  private static final String COLUMNS =
      SELECT.formatted(
          "CONCAT(column_name, ' ', data_type, IF(is_nullable = 'YES', ' null', ''),"
              + " IF(column_key = 'PRI', ' primary key', ''))",
          "columns");

  private static final String INDEXES = SELECT.formatted("index_name", "statistics");

  @Override
  public List<Table> tables() {
    return TABLES;
  }

  @Override
  public boolean migratesAtomically() {
    return false;
  }

  @Override
  public Map<String, ExistingObject> read(Connection connection) throws SQLException {
    Map<String, ExistingObject> found = new HashMap<>();
    try (Statement statement = connection.createStatement()) {
      try (ResultSet result = statement.executeQuery(KINDS)) {
        while (result.next()) {
          found.put(result.getString(1), new ExistingObject(kind(result.getString(2))));
        }
      }
      add(statement, COLUMNS, found, ExistingObject::columns);
      add(statement, INDEXES, found, ExistingObject::indexes);
    }
    return found;
  }

  private static String kind(String tableType) {
    return switch (tableType) {
      case "BASE TABLE", "SYSTEM VERSIONED" -> TABLE;
      default -> tableType.toLowerCase(Locale.ROOT);
    };
  }

  private static void add(
      Statement statement,
      String query,
      Map<String, ExistingObject> found,
      Function<ExistingObject, Set<String>> to)
      throws SQLException {
    try (ResultSet result = statement.executeQuery(query)) {
      while (result.next()) {
        ExistingObject table = found.get(result.getString(1));
        if (table != null) {
          to.apply(table).add(result.getString(2));
        }
      }
    }
  }
}
