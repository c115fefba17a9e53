package dev.rowan.dialects.postgres;

import static dev.rowan.dialects.Schema.HISTORY;
import static dev.rowan.dialects.Schema.LOG;

import dev.rowan.dialects.Schema;
import dev.rowan.dialects.server.Catalog;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Describes Rowan's tables in PostgreSQL, and looks up the objects that exist under those names in
 * a schema.
 */
final class PostgresCatalog implements Catalog {
  private static final List<Table> TABLES =
      List.of(
          Table.of(
              LOG,
              "log",
              "id int8, key bytea, create_revision int8, version int8, lease int8, value bytea"),
          Table.of(LOG, "head", "position int8, revision int8, compact_revision int8, token int8"),
          Table.of(
              LOG,
              "store",
              "one bool, schema_version int4, cluster_id int8, pruned_revision int8,"
                  + " forgotten_position int8"),
          Table.of(
              LOG, "meta", "bucket text, id bytea, blob bytea, position int8", "meta_position"),
          Table.of(
              LOG,
              "instance",
              "id int8, member_id int8, name text, client_urls text, joined timestamptz,"
                  + " seen timestamptz"),
          Table.of(
              HISTORY,
              "history",
              "id int8, key bytea, create_revision int8, version int8, lease int8,"
                  + " end_revision int8, value_bytes int4",
              "history_key",
              "history_end",
              "history_deletion"),
          Table.of(HISTORY, "history_value", "id int8, value bytea"),
          Table.of(
              HISTORY,
              "history_state",
              "one bool, complete_from int8, pruned_revision int8, bytes int8, excluded text"),
          Table.of(HISTORY, "moment", "revision int8, time_ms int8", "moment_time"));

  /**
   * Selects the name, kind, columns and indexes of each object, and whether its rows are hidden.
   * The query isn't limited to tables, because a table's name can also conflict with a view,
   * sequence, index or type.
   */
  private static final String OBJECTS =
      """
      WITH place AS (SELECT oid FROM pg_catalog.pg_namespace WHERE nspname = ?),
        wanted AS (SELECT unnest(?::text[])::name AS name)
      SELECT c.relname,
        CASE WHEN c.relkind IN ('r', 'p') THEN 'table' WHEN c.relkind IN ('v', 'm') THEN 'view'
          WHEN c.relkind IN ('i', 'I') THEN 'index' WHEN c.relkind = 'S' THEN 'sequence'
          WHEN c.relkind = 'f' THEN 'foreign table' ELSE 'type' END,
        ARRAY(SELECT a.attname || ' ' || t.typname
          FROM pg_catalog.pg_attribute a JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
          WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped),
        ARRAY(SELECT x.relname::text
          FROM pg_catalog.pg_index i JOIN pg_catalog.pg_class x ON x.oid = i.indexrelid
          WHERE i.indrelid = c.oid),
        %s
      FROM pg_catalog.pg_class c, place, wanted
      WHERE c.relnamespace = place.oid AND c.relname = wanted.name
      UNION ALL
      SELECT t.typname, 'type', '{}', '{}', false FROM pg_catalog.pg_type t, place, wanted
      WHERE t.typnamespace = place.oid AND t.typname = wanted.name AND t.typrelid = 0
      """
          .formatted(RowSecurity.DENIES_ALL);

  private final PostgresSchema schema;

  PostgresCatalog(PostgresSchema schema) {
    this.schema = schema;
  }

  @Override
  public List<Table> tables() {
    return TABLES;
  }

  @Override
  public boolean migratesAtomically() {
    return true;
  }

  @Override
  public Map<String, ExistingObject> read(Connection connection) throws SQLException {
    List<String> names = new ArrayList<>(List.of(Schema.MIGRATION_TABLE));
    for (Table table : TABLES) {
      names.add(table.name());
      names.addAll(table.indexes());
    }
    Map<String, ExistingObject> found = new HashMap<>();
    try (PreparedStatement select = connection.prepareStatement(OBJECTS)) {
      select.setString(1, schema.name());
      select.setObject(2, names.toArray(String[]::new));
      try (ResultSet result = select.executeQuery()) {
        while (result.next()) {
          ExistingObject object = new ExistingObject(result.getString(2));
          object.columns().addAll(List.of((String[]) result.getArray(3).getArray()));
          object.indexes().addAll(List.of((String[]) result.getArray(4).getArray()));
          String name = result.getString(1);
          if (result.getBoolean(5)
              && TABLES.stream().anyMatch(table -> table.matches(name, object))) {
            throw RowSecurity.hides(name);
          }
          found.put(name, object);
        }
      }
    }
    return found;
  }
}
