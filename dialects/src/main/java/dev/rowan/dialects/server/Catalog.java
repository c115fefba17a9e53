package dev.rowan.dialects.server;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** The tables that a server's migrations create, and the objects that have their names now. */
public interface Catalog {
  /** The kind of an ordinary table. */
  String TABLE = "table";

  /**
   * A table as its migration creates it.
   *
   * @param version of that migration
   * @param columns as in {@link Found}
   * @param indexes the names that the migration gives
   */
  record Table(int version, String name, List<String> columns, List<String> indexes) {
    /** Takes the columns separated by commas. */
    public static Table of(int version, String name, String columns, String... indexes) {
      return new Table(version, name, List.of(columns.split(", ")), List.of(indexes));
    }
  }

  /**
   * An object in the database.
   *
   * @param kind {@link #TABLE}, or a word for messages, such as "view"
   * @param columns each is a name, a space and a type
   */
  record Found(String kind, Set<String> columns, Set<String> indexes) {
    /** An object whose columns and indexes the catalog adds next. */
    public Found(String kind) {
      this(kind, new TreeSet<>(), new TreeSet<>());
    }
  }

  /** All tables but Flyway's, in the order of their creation. */
  List<Table> tables();

  /** The objects whose names a migration or Flyway needs, by those names. Changes nothing. */
  Map<String, Found> read(Connection connection) throws SQLException;

  /**
   * Whether a migration is one transaction. Otherwise it may stop halfway, and so it skips the
   * creation of a table whose name exists.
   */
  boolean migratesAtomically();
}
