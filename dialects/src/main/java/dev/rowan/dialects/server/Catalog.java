package dev.rowan.dialects.server;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Describes the tables that the migrations create on a server, and looks up the objects that
 * currently exist under those names.
 */
public interface Catalog {
  /** The value of {@link ExistingObject#kind} for an ordinary table. */
  String TABLE = "table";

  /**
   * A table as its migration creates it.
   *
   * @param version the version of that migration
   * @param columns the columns, in the same format as in {@link ExistingObject}
   * @param indexes the names of the indexes that the migration creates
   */
  record Table(int version, String name, List<String> columns, List<String> indexes) {
    /** Creates a table definition from a comma-separated list of columns. */
    public static Table of(int version, String name, String columns, String... indexes) {
      return new Table(version, name, List.of(columns.split(", ")), List.of(indexes));
    }

    /** Returns whether an object has this table's name and at least its columns. */
    public boolean matches(String objectName, ExistingObject object) {
      return name.equals(objectName) && object.columns().containsAll(columns);
    }
  }

  /**
   * An object that exists in the database.
   *
   * @param kind {@link #TABLE}, or a word to use in messages, such as "view"
   * @param columns the columns, each as a name and a type separated by a space
   */
  record ExistingObject(String kind, Set<String> columns, Set<String> indexes) {
    /** Creates an object with empty sets of columns and indexes, for the catalog to fill in. */
    public ExistingObject(String kind) {
      this(kind, new TreeSet<>(), new TreeSet<>());
    }
  }

  /** Returns all tables except Flyway's, in creation order. */
  List<Table> tables();

  /**
   * Returns the existing database objects whose names a migration or Flyway needs, keyed by name.
   * Doesn't modify the database.
   */
  Map<String, ExistingObject> read(Connection connection) throws SQLException;

  /**
   * Returns whether a migration runs in a single transaction. A non-atomic migration can be
   * interrupted halfway, so it skips tables that already exist.
   */
  boolean migratesAtomically();
}
