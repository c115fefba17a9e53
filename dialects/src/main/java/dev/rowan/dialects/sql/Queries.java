package dev.rowan.dialects.sql;

import static dev.rowan.migrations.Tables.HEAD;
import static dev.rowan.migrations.Tables.HISTORY_STATE;
import static dev.rowan.migrations.Tables.STORE;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.greatest;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jooq.DSLContext;
import org.jooq.Field;
import org.jooq.Query;
import org.jooq.SQLDialect;
import org.jooq.Select;
import org.jooq.conf.MappedSchema;
import org.jooq.conf.RenderMapping;
import org.jooq.conf.Settings;
import org.jooq.impl.DSL;
import org.jspecify.annotations.Nullable;

/**
 * Renders jOOQ queries for one database, and runs them through plain JDBC so that callers get the
 * driver's own exceptions. The first use loads jOOQ. Thread-safe.
 */
public final class Queries {
  private final Sql.Dialect dialect;
  private final DSLContext renderer;

  /** Receives the rows of a result. */
  public interface RowReader {
    void read(ResultSet row) throws SQLException;
  }

  public Queries(Sql sql) {
    this(sql.dialect(), sql.schema());
  }

  Queries(Sql.Dialect dialect, @Nullable String schema) {
    this.dialect = dialect;
    Settings settings = new Settings();
    if (schema != null) {
      settings.setRenderMapping(
          new RenderMapping().withSchemata(new MappedSchema().withInput("").withOutput(schema)));
    }
    renderer = DSL.using(SQLDialect.valueOf(dialect.name()), settings);
  }

  /** Returns the SQL of a query, with a question mark for each bind value. */
  public String text(Query query) {
    return renderer.render(query);
  }

  /**
   * Returns the SQL of a query with its values inlined, so that several queries can be sent in one
   * round trip.
   */
  public String inlined(Query query) {
    return renderer.renderInlined(query);
  }

  /** Runs a query, and passes each row to a reader. */
  public void fetch(Connection connection, Select<?> query, RowReader reader) throws SQLException {
    try (PreparedStatement select = connection.prepareStatement(text(query))) {
      int index = 1;
      for (Object value : renderer.extractBindValues(query)) {
        select.setObject(index++, value);
      }
      try (ResultSet result = select.executeQuery()) {
        while (result.next()) {
          reader.read(result);
        }
      }
    }
  }

  /** Runs a query that selects a single number. Returns -1 if the result is empty. */
  public long number(Connection connection, Select<?> query) throws SQLException {
    long[] found = {-1};
    fetch(connection, query, row -> found[0] = row.getLong(1));
    return found[0];
  }

  /** Returns an expression for the length of a column in bytes. */
  public static Field<Integer> bytes(Field<byte[]> column) {
    return DSL.octetLength(column.coerce(String.class));
  }

  /** Returns an expression for the length of a column in bytes, which is 0 for NULL. */
  public static Field<Integer> bytesOrZero(Field<byte[]> column) {
    return DSL.coalesce(bytes(column), inline(0));
  }

  /**
   * Selects the highest revision from which a row has been pruned. SQLite stores this in its single
   * head row.
   */
  public Field<Long> prunedRevision() {
    return dialect == Sql.Dialect.SQLITE
        ? field(select(field(name("head", "pruned_revision"), Long.class)).from(HEAD))
        : field(select(STORE.PRUNED_REVISION).from(STORE));
  }

  /** Selects a column of the latest head. */
  public static Field<Long> ofHead(Field<Long> column) {
    return field(select(column).from(HEAD).orderBy(HEAD.POSITION.desc()).limit(inline(1)));
  }

  /**
   * Updates the history's state when rows up to a revision are removed from the log. If some
   * earlier pruning wasn't recorded in that state, the history has a gap and is complete only from
   * the compact revision onwards.
   *
   * @param pruned the log's pruned revision before this removal
   */
  public static Query recordPruningInHistory(
      Field<Long> pruned, Field<Long> compacted, long newest) {
    var state = HISTORY_STATE;
    // The pruned revision is set last, because both assignments read it and MySQL evaluates them
    // from left to right.
    return update(state)
        .set(
            state.COMPLETE_FROM,
            when(state.PRUNED_REVISION.lt(pruned), greatest(state.COMPLETE_FROM, compacted))
                .otherwise(state.COMPLETE_FROM))
        .set(state.PRUNED_REVISION, greatest(state.PRUNED_REVISION, pruned, inline(newest)));
  }
}
