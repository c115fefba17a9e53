package dev.rowan.dialects.server;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.server.Catalog.ExistingObject;
import dev.rowan.dialects.server.Catalog.Table;
import dev.rowan.dialects.sql.RenderedStatement;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Verifies, from one read-only inspection of the database, that the tables with Rowan's table names
 * really belong to Rowan. The migrations can't verify this: on MySQL they adopt any table with the
 * right name, and the second migration empties or drops the history tables. Not thread-safe.
 *
 * <p>A table belongs to Rowan if its definition matches the one in its migration, and its presence
 * can be explained in one of three ways:
 *
 * <pre>
 * in use       the table "store" records the migration's version or a later one
 * abandoned    history_state contains its row: a dump without history was loaded over the store
 * unfinished   a MySQL migration was interrupted or is still running: the table has no data yet
 * </pre>
 */
final class SchemaCheck {
  /**
   * The maximum number of inspections if other instances keep changing the database. The last
   * result is final.
   */
  private static final int INSPECTIONS_MAX = 5;

  private static final String STORE = "store";
  private static final String HEAD = "head";
  private static final String HISTORY_STATE = "history_state";

  /** An SQL condition that matches the row that the first migration inserts into {@code head}. */
  private static final String FIRST_HEAD =
      "position = 1 AND revision = 1 AND compact_revision = -1 AND token = 0";

  private static final List<String> RECORD_COLUMNS =
      List.of("installed_rank", "version", "type", "script", "checksum", "success");

  /** An SQL condition that matches Flyway's records of another application's migrations. */
  private static final String FOREIGN_RECORD =
      "NOT (type = 'SCHEMA' OR type = 'BASELINE' AND version = '0' OR script IN ('%s'))"
          .formatted(String.join("', '", Schema.MIGRATIONS));

  private final ServerDatabase database;
  private final Catalog catalog;
  private final Connection connection;
  private final Map<String, ExistingObject> found;
  private final int version;

  /**
   * The result of an inspection.
   *
   * @param version the store's schema version, or 0 if there is no store
   * @param rejection the reason why Rowan must not use or create the required tables, or null if it
   *     may
   */
  record Finding(int version, @Nullable String rejection) {
    /** Returns the store's schema version, or throws if the tables were rejected. */
    int check() throws LogException.Corrupt {
      if (rejection != null) {
        throw new LogException.Corrupt(rejection, null);
      }
      return version;
    }
  }

  private SchemaCheck(ServerDatabase database, Connection connection) throws SQLException {
    this.database = database;
    this.catalog = database.catalog();
    this.connection = connection;
    this.found = catalog.read(connection);
    this.version = readVersion();
  }

  /**
   * Returns the store's schema version, or 0 if there is no store or the table {@code store}
   * doesn't belong to Rowan.
   */
  static int version(ServerDatabase database, Connection connection) throws SQLException {
    return new SchemaCheck(database, connection).version;
  }

  /**
   * Examines the tables of all migrations up to the given version. An inspection takes several
   * queries, and another instance may run a migration between them. A rejection is therefore final
   * only if the next inspection confirms it.
   */
  static Finding examine(ServerDatabase database, Connection connection, int wanted)
      throws SQLException {
    Finding finding = new SchemaCheck(database, connection).finding(wanted);
    for (int inspection = 1;
        finding.rejection != null && inspection < INSPECTIONS_MAX;
        inspection++) {
      Finding before = finding;
      finding = new SchemaCheck(database, connection).finding(wanted);
      if (finding.equals(before)) {
        break;
      }
    }
    return finding;
  }

  /**
   * Reads the schema version. Extra columns in {@code store} are tolerated, because a newer release
   * may have added them.
   */
  private int readVersion() throws SQLException {
    ExistingObject store = found.get(STORE);
    boolean own =
        store != null && tables(Schema.LOG).stream().anyMatch(t -> t.matches(STORE, store));
    if (!own) {
      return 0;
    }
    return Schema.tableVersion(
        Math.toIntExact(database.sql().number(connection, RenderedStatement.SCHEMA_VERSION)));
  }

  private Finding finding(int wanted) throws SQLException {
    if (version > Schema.HISTORY) {
      // This release doesn't know a newer release's tables, so it can't check them. The caller
      // rejects the version.
      return new Finding(version, null);
    }
    List<String> conflicts = new ArrayList<>();
    for (int migration = Schema.LOG; migration <= wanted; migration++) {
      if (migration > version) {
        conflicts.addAll(nameConflicts(migration));
        continue;
      }
      List<String> mismatches = mismatchedTables(migration);
      if (!mismatches.isEmpty()) {
        return new Finding(version, rejectionOfStore(migration, mismatches));
      }
    }
    if (version < wanted && hasForeignRecord()) {
      conflicts.add(describe(Schema.MIGRATION_TABLE) + " is not Rowan's record of migrations");
    }
    return new Finding(version, conflicts.isEmpty() ? null : rejectionOfNames(wanted, conflicts));
  }

  /**
   * Describes any missing history tables, and any objects that have the name of a store table but a
   * different definition.
   */
  private List<String> mismatchedTables(int migration) {
    List<String> mismatches = new ArrayList<>();
    for (Table table : tables(migration)) {
      ExistingObject existing = found.get(table.name());
      if (existing != null) {
        // Extra columns are allowed if migrations are atomic. Such a migration never adopts another
        // application's table, so an operator must have added them.
        String difference = difference(table, existing, !catalog.migratesAtomically());
        if (difference != null) {
          mismatches.add(difference);
        }
      } else if (migration == Schema.HISTORY) {
        mismatches.add("the table " + table.name() + " is missing");
      }
    }
    return mismatches;
  }

  /** Describes the objects that would make a migration fail, or that it would wrongly adopt. */
  private List<String> nameConflicts(int migration) throws SQLException {
    List<String> conflicts = new ArrayList<>();
    List<String> matchingTables = new ArrayList<>();
    for (Table table : tables(migration)) {
      ExistingObject existing = found.get(table.name());
      String difference = existing == null ? null : difference(table, existing, true);
      if (difference != null) {
        conflicts.add(difference);
      } else if (existing != null) {
        matchingTables.add(table.name());
      }
      for (String index : table.indexes()) {
        if (found.containsKey(index) && (existing == null || !existing.indexes().contains(index))) {
          conflicts.add(describe(index) + " has the name of one of Rowan's indexes");
        }
      }
    }
    if (!isAbandoned(matchingTables)) {
      boolean unfinished = isUnfinished(migration, matchingTables);
      for (String name : matchingTables) {
        if (!unfinished || hasRow(name, name.equals(HEAD) ? "NOT (" + FIRST_HEAD + ")" : "1 = 1")) {
          conflicts.add(describe(name) + " has Rowan's columns but is not part of a Rowan store");
        }
      }
    }
    return conflicts;
  }

  /**
   * Returns whether the history tables are left over from a store that was overwritten by a dump
   * without history. On PostgreSQL all four tables must exist, because the migration drops all
   * four. DROP would look for a missing table in the other schemas on the search path.
   */
  private boolean isAbandoned(List<String> matchingTables) throws SQLException {
    return matchingTables.contains(HISTORY_STATE)
        && (!catalog.migratesAtomically() || matchingTables.size() == tables(Schema.HISTORY).size())
        && hasRow(HISTORY_STATE, "1 = 1");
  }

  /**
   * Returns whether these tables were left by an unfinished migration. A single table qualifies
   * only if the migration creates it first.
   */
  private boolean isUnfinished(int migration, List<String> matchingTables) throws SQLException {
    if (catalog.migratesAtomically()) {
      return false;
    }
    boolean begun =
        version > 0
            || found.containsKey(Schema.MIGRATION_TABLE)
            || (matchingTables.contains(HEAD) && hasRow(HEAD, FIRST_HEAD));
    boolean due = migration == version + 1;
    return begun
        && due
        && (matchingTables.size() > 1
            || matchingTables.contains(tables(migration).getFirst().name()));
  }

  private boolean hasForeignRecord() throws SQLException {
    ExistingObject record = found.get(Schema.MIGRATION_TABLE);
    if (record == null) {
      return false;
    }
    List<String> columns = record.columns().stream().map(c -> c.split(" ", 2)[0]).toList();
    return !record.kind().equals(Catalog.TABLE)
        || !columns.containsAll(RECORD_COLUMNS)
        || hasRow(Schema.MIGRATION_TABLE, FOREIGN_RECORD);
  }

  /**
   * Describes the first difference from Rowan's table definition, or returns null if there is none.
   *
   * @param exact whether extra columns and missing indexes are treated as differences
   */
  private @Nullable String difference(Table table, ExistingObject existing, boolean exact) {
    String mismatch = describe(table.name()) + " is not Rowan's";
    if (!existing.kind().equals(Catalog.TABLE)) {
      return mismatch;
    }
    for (String column : table.columns()) {
      if (!existing.columns().contains(column)) {
        return mismatch + " (it is missing the column \"" + column + "\")";
      }
    }
    if (!exact) {
      return null;
    }
    for (String column : existing.columns()) {
      if (!table.columns().contains(column)) {
        return mismatch + " (it has the extra column \"" + column + "\")";
      }
    }
    for (String index : table.indexes()) {
      if (!existing.indexes().contains(index)) {
        return mismatch + " (it is missing the index " + index + ")";
      }
    }
    return null;
  }

  private String rejectionOfNames(int wanted, List<String> conflicts) {
    String relocation = "give Rowan " + database.dedicatedLocation();
    String remedy =
        version == 0
            ? "Rename the conflicting objects, or " + relocation + " in the endpoint"
            : "Rename the conflicting objects, or "
                + relocation
                + " and move the store with rowan copy";
    return "%s: %s. Rowan needs %s, and has changed nothing. %s%s"
        .formatted(
            database.name(),
            String.join("; ", conflicts),
            conflicts.size() == 1 ? "that name" : "those names",
            remedy,
            wanted == Schema.HISTORY
                ? ". Only --history-retention needs the names that start with history or moment"
                : "");
  }

  private String rejectionOfStore(int migration, List<String> mismatches) {
    String remedy =
        migration == Schema.HISTORY
            ? ("Start without --history-retention. To create a new history, stop all "
                    + "instances, rename the other application's tables, drop whichever of Rowan's "
                    + "tables history, history_value, history_state and moment remain, and run: "
                    + "UPDATE %s SET schema_version = 1; DELETE FROM %s WHERE version = '2'")
                .formatted(
                    database.sql().table(STORE), database.sql().table(Schema.MIGRATION_TABLE))
            : "Give Rowan " + database.dedicatedLocation() + ", and restore a snapshot there";
    return ("%s: %s. The existing store needs a table of that name; Rowan has changed nothing. If"
            + " you altered one of Rowan's tables, undo the change. %s")
        .formatted(database.name(), String.join("; ", mismatches), remedy);
  }

  private String describe(String name) {
    ExistingObject existing = found.get(name);
    return "the " + (existing == null ? Catalog.TABLE : existing.kind()) + " " + name;
  }

  private List<Table> tables(int migration) {
    return catalog.tables().stream().filter(table -> table.version() == migration).toList();
  }

  private boolean hasRow(String table, String condition) throws SQLException {
    String query = "SELECT 1 FROM " + database.sql().table(table) + " WHERE " + condition;
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(query + " LIMIT 1")) {
      return result.next();
    }
  }
}
