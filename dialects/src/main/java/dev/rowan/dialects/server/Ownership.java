package dev.rowan.dialects.server;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.server.Catalog.Found;
import dev.rowan.dialects.server.Catalog.Table;
import dev.rowan.dialects.sql.Rendered;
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
final class Ownership {
  /**
   * The maximum number of inspections if other instances keep changing the database. The last
   * result is final.
   */
  private static final int LOOKS_MAX = 5;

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
  private final Map<String, Found> found;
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

  private Ownership(ServerDatabase database, Connection connection) throws SQLException {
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
    return new Ownership(database, connection).version;
  }

  /**
   * Examines the tables of all migrations up to the given version. An inspection takes several
   * queries, and another instance may run a migration between them. A rejection is therefore final
   * only if the next inspection confirms it.
   */
  static Finding examine(ServerDatabase database, Connection connection, int wanted)
      throws SQLException {
    Finding finding = new Ownership(database, connection).finding(wanted);
    for (int look = 1; finding.rejection != null && look < LOOKS_MAX; look++) {
      Finding before = finding;
      finding = new Ownership(database, connection).finding(wanted);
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
    Found store = found.get(STORE);
    boolean own =
        store != null
            && tables(Schema.LOG).stream()
                .anyMatch(t -> t.name().equals(STORE) && store.columns().containsAll(t.columns()));
    if (!own) {
      return 0;
    }
    return Schema.ofTables(
        Math.toIntExact(database.sql().number(connection, Rendered.SCHEMA_VERSION)));
  }

  private Finding finding(int wanted) throws SQLException {
    if (version > Schema.HISTORY) {
      // This release doesn't know a newer release's tables, so it can't check them. The caller
      // rejects the version.
      return new Finding(version, null);
    }
    List<String> taken = new ArrayList<>();
    for (int migration = Schema.LOG; migration <= wanted; migration++) {
      if (migration > version) {
        taken.addAll(inTheWay(migration));
        continue;
      }
      List<String> strangers = strangersInUse(migration);
      if (!strangers.isEmpty()) {
        return new Finding(version, rejectionOfStore(migration, strangers));
      }
    }
    if (version < wanted && hasForeignRecord()) {
      taken.add(named(Schema.RECORD) + " is not Rowan's record of migrations");
    }
    return new Finding(version, taken.isEmpty() ? null : rejectionOfNames(wanted, taken));
  }

  /**
   * Describes any missing history tables, and any objects that have the name of a store table but a
   * different definition.
   */
  private List<String> strangersInUse(int migration) {
    List<String> strangers = new ArrayList<>();
    for (Table table : tables(migration)) {
      Found there = found.get(table.name());
      if (there != null) {
        // An atomic migration never adopts an existing table, so any extra columns were added by an
        // operator.
        String difference = difference(table, there, !catalog.migratesAtomically());
        if (difference != null) {
          strangers.add(difference);
        }
      } else if (migration == Schema.HISTORY) {
        strangers.add("the table " + table.name() + " is missing");
      }
    }
    return strangers;
  }

  /** Describes the objects that would make a migration fail, or that it would wrongly adopt. */
  private List<String> inTheWay(int migration) throws SQLException {
    List<String> taken = new ArrayList<>();
    List<String> alike = new ArrayList<>();
    for (Table table : tables(migration)) {
      Found there = found.get(table.name());
      String difference = there == null ? null : difference(table, there, true);
      if (difference != null) {
        taken.add(difference);
      } else if (there != null) {
        alike.add(table.name());
      }
      for (String index : table.indexes()) {
        if (found.containsKey(index) && (there == null || !there.indexes().contains(index))) {
          taken.add(named(index) + " has the name of one of Rowan's indexes");
        }
      }
    }
    if (!isAbandoned(alike)) {
      boolean unfinished = isUnfinished(migration, alike);
      for (String name : alike) {
        if (!unfinished || hasRow(name, name.equals(HEAD) ? "NOT (" + FIRST_HEAD + ")" : "1 = 1")) {
          taken.add(named(name) + " has Rowan's columns but is not part of a Rowan store");
        }
      }
    }
    return taken;
  }

  /**
   * Returns whether the tables are left over from an abandoned history. On PostgreSQL all four must
   * exist, because the migration drops all four. If one were missing, DROP would search the other
   * schemas on the search path for it.
   */
  private boolean isAbandoned(List<String> alike) throws SQLException {
    return alike.contains(HISTORY_STATE)
        && (!catalog.migratesAtomically() || alike.size() == tables(Schema.HISTORY).size())
        && hasRow(HISTORY_STATE, "1 = 1");
  }

  /**
   * Returns whether these tables were left by an unfinished migration. A single table qualifies
   * only if the migration creates it first.
   */
  private boolean isUnfinished(int migration, List<String> alike) throws SQLException {
    if (catalog.migratesAtomically()) {
      return false;
    }
    boolean begun =
        version > 0
            || found.containsKey(Schema.RECORD)
            || (alike.contains(HEAD) && hasRow(HEAD, FIRST_HEAD));
    boolean due = migration == version + 1;
    return begun
        && due
        && (alike.size() > 1 || alike.contains(tables(migration).getFirst().name()));
  }

  private boolean hasForeignRecord() throws SQLException {
    Found record = found.get(Schema.RECORD);
    if (record == null) {
      return false;
    }
    List<String> columns = record.columns().stream().map(c -> c.split(" ", 2)[0]).toList();
    return !record.kind().equals(Catalog.TABLE)
        || !columns.containsAll(RECORD_COLUMNS)
        || hasRow(Schema.RECORD, FOREIGN_RECORD);
  }

  /**
   * Describes the first difference from Rowan's table definition, or returns null if there is none.
   *
   * @param exact whether extra columns and missing indexes are treated as differences
   */
  private @Nullable String difference(Table table, Found there, boolean exact) {
    String stranger = named(table.name()) + " is not Rowan's";
    if (!there.kind().equals(Catalog.TABLE)) {
      return stranger;
    }
    for (String column : table.columns()) {
      if (!there.columns().contains(column)) {
        return stranger + " (it is missing the column \"" + column + "\")";
      }
    }
    if (!exact) {
      return null;
    }
    for (String column : there.columns()) {
      if (!table.columns().contains(column)) {
        return stranger + " (it has the extra column \"" + column + "\")";
      }
    }
    for (String index : table.indexes()) {
      if (!there.indexes().contains(index)) {
        return stranger + " (it is missing the index " + index + ")";
      }
    }
    return null;
  }

  private String rejectionOfNames(int wanted, List<String> taken) {
    String home = "give Rowan " + database.placeOfItsOwn();
    String ways =
        version == 0
            ? "Rename the conflicting objects, or " + home + " in the endpoint"
            : "Rename the conflicting objects, or " + home + " and move the store with rowan copy";
    return "%s: %s. Rowan needs %s, and has changed nothing. %s%s"
        .formatted(
            database.name(),
            String.join("; ", taken),
            taken.size() == 1 ? "that name" : "those names",
            ways,
            wanted == Schema.HISTORY
                ? ". Only --history-retention needs the names that start with history or moment"
                : "");
  }

  private String rejectionOfStore(int migration, List<String> strangers) {
    String ways =
        migration == Schema.HISTORY
            ? ("Start without --history-retention. To create a new history, stop all "
                    + "instances, rename the other application's tables, drop whichever of Rowan's "
                    + "tables history, history_value, history_state and moment remain, and run: "
                    + "UPDATE %s SET schema_version = 1; DELETE FROM %s WHERE version = '2'")
                .formatted(database.sql().table(STORE), database.sql().table(Schema.RECORD))
            : "Give Rowan " + database.placeOfItsOwn() + ", and restore a snapshot there";
    return ("%s: %s. The existing store needs a table of that name; Rowan has changed nothing. If"
            + " you altered one of Rowan's tables, undo the change. %s")
        .formatted(database.name(), String.join("; ", strangers), ways);
  }

  private String named(String name) {
    Found there = found.get(name);
    return "the " + (there == null ? Catalog.TABLE : there.kind()) + " " + name;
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
