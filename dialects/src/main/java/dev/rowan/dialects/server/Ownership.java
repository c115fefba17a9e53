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
 * Proves that the tables with Rowan's names are Rowan's, from one look at the database. It only
 * reads. The migrations can't prove it: MySQL's take over any table with the right name, and the
 * second migration empties or drops the history's tables. Not thread safe.
 *
 * <p>A table is Rowan's if it has the definition that its migration gives it, and Rowan can account
 * for it in one of three ways:
 *
 * <pre>
 * in use       the table store names the migration's version, or a later one
 * abandoned    history_state has its row: a dump without a history was loaded over the store
 * unfinished   a migration on MySQL stopped halfway, or still runs: the table has no data yet
 * </pre>
 */
final class Ownership {
  /** Looks at a database that other instances keep changing, before the last one counts. */
  private static final int LOOKS_MAX = 5;

  private static final String STORE = "store";
  private static final String HEAD = "head";
  private static final String HISTORY_STATE = "history_state";

  /** The row that the first migration puts into {@code head}. */
  private static final String FIRST_HEAD =
      "position = 1 AND revision = 1 AND compact_revision = -1 AND token = 0";

  private static final List<String> RECORD_COLUMNS =
      List.of("installed_rank", "version", "type", "script", "checksum", "success");

  /** Selects the rows that Flyway wrote for another program's migrations. */
  private static final String FOREIGN_RECORD =
      "NOT (type = 'SCHEMA' OR type = 'BASELINE' AND version = '0' OR script IN ('%s'))"
          .formatted(String.join("', '", Schema.MIGRATIONS));

  private final ServerDatabase database;
  private final Catalog catalog;
  private final Connection connection;
  private final Map<String, Found> found;
  private final int version;

  /**
   * The result of a look.
   *
   * @param version of the store; 0 if there is none
   * @param rejection why Rowan must not use or create the wanted tables; null if it may
   */
  record Finding(int version, @Nullable String rejection) {
    /** Returns the store's version. */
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

  /** The version of the store; 0 if there is none, or if the table {@code store} isn't Rowan's. */
  static int version(ServerDatabase database, Connection connection) throws SQLException {
    return new Ownership(database, connection).version;
  }

  /**
   * Examines the tables of all migrations up to a version. A look takes several queries, and
   * another instance may migrate between them. So a rejection counts once the next look confirms
   * it.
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

  /** A newer Rowan may have added columns. */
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
      // Only the newer Rowan knows its tables. The caller rejects the version.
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

  /** Describes the objects that stand in the place of tables which the store should have. */
  private List<String> strangersInUse(int migration) {
    List<String> strangers = new ArrayList<>();
    for (Table table : tables(migration)) {
      Found there = found.get(table.name());
      if (there != null) {
        // An atomic migration never took a table over, so an operator may have added to this one.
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

  /** Describes the objects that a migration would fail on, or would wrongly take for its own. */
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
          taken.add(named(name) + " has Rowan's columns, but is no part of a store of Rowan's");
        }
      }
    }
    return taken;
  }

  /**
   * PostgreSQL's migration drops all four tables. It would look for a missing one in the other
   * schemas of the search path.
   */
  private boolean isAbandoned(List<String> alike) throws SQLException {
    return alike.contains(HISTORY_STATE)
        && (!catalog.migratesAtomically() || alike.size() == tables(Schema.HISTORY).size())
        && hasRow(HISTORY_STATE, "1 = 1");
  }

  /** Whether a migration was begun that left these tables. A single one has to be its first. */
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
   * Describes the first difference from Rowan's table; null if there is none.
   *
   * @param exact whether further columns and missing indexes count
   */
  private @Nullable String difference(Table table, Found there, boolean exact) {
    String stranger = named(table.name()) + " is not Rowan's";
    if (!there.kind().equals(Catalog.TABLE)) {
      return stranger;
    }
    for (String column : table.columns()) {
      if (!there.columns().contains(column)) {
        return stranger + " (it lacks the column \"" + column + "\")";
      }
    }
    if (!exact) {
      return null;
    }
    for (String column : there.columns()) {
      if (!table.columns().contains(column)) {
        return stranger + " (it has the column \"" + column + "\")";
      }
    }
    for (String index : table.indexes()) {
      if (!there.indexes().contains(index)) {
        return stranger + " (it lacks the index " + index + ")";
      }
    }
    return null;
  }

  private String rejectionOfNames(int wanted, List<String> taken) {
    String home = "give Rowan " + database.placeOfItsOwn();
    String ways =
        version == 0
            ? "Rename what is in the way, or " + home + " in the endpoint"
            : "Rename what is in the way, or " + home + " and move the store with rowan copy";
    return "%s: %s. Rowan needs %s, and has changed nothing. %s%s"
        .formatted(
            database.name(),
            String.join("; ", taken),
            taken.size() == 1 ? "that name" : "those names",
            ways,
            wanted == Schema.HISTORY
                ? ". Only --history-retention needs the names that begin with history or moment"
                : "");
  }

  private String rejectionOfStore(int migration, List<String> strangers) {
    String ways =
        migration == Schema.HISTORY
            ? "Start without --history-retention. To begin a new history, stop all instances,"
                + " rename the other program's tables, drop Rowan's remaining ones of history,"
                + " history_value, history_state and moment, and run: "
                + "UPDATE %s SET schema_version = 1; DELETE FROM %s WHERE version = '2'"
                    .formatted(database.sql().table(STORE), database.sql().table(Schema.RECORD))
            : "Give Rowan " + database.placeOfItsOwn() + ", and restore a snapshot there";
    return ("%s: %s. The store there uses such a name, but Rowan has changed nothing now. If you"
            + " altered a table of Rowan's, undo that. %s")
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
