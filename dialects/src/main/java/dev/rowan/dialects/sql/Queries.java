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
 * Renders jOOQ's queries for one database, and runs them with JDBC, so that callers get the
 * driver's own exceptions. The first use loads jOOQ. Any thread.
 */
public final class Queries {
  private final Sql.Dialect dialect;
  private final DSLContext renderer;

  /** Takes the rows of a result. */
  public interface RowReader {
    void take(ResultSet row) throws SQLException;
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

  /** The text of a query, with a question mark for each bound value. */
  public String text(Query query) {
    return renderer.render(query);
  }

  /** The text of a query with its values in it, so that one round trip can carry several. */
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
          reader.take(result);
        }
      }
    }
  }

  /** Runs a query for one number; -1 if it has no row. */
  public long number(Connection connection, Select<?> query) throws SQLException {
    long[] found = {-1};
    fetch(connection, query, row -> found[0] = row.getLong(1));
    return found[0];
  }

  /** The length of a column in bytes. */
  public static Field<Integer> bytes(Field<byte[]> column) {
    return DSL.octetLength(column.coerce(String.class));
  }

  /** The length of a column in bytes; 0 for NULL. */
  public static Field<Integer> bytesOrZero(Field<byte[]> column) {
    return DSL.coalesce(bytes(column), inline(0));
  }

  /** Selects the newest revision of which a row was deleted. SQLite has it in its only head. */
  public Field<Long> prunedRevision() {
    return dialect == Sql.Dialect.SQLITE
        ? field(select(field(name("head", "pruned_revision"), Long.class)).from(HEAD))
        : field(select(STORE.PRUNED_REVISION).from(STORE));
  }

  /** Selects a column of the newest head. */
  public static Field<Long> ofHead(Field<Long> column) {
    return field(select(column).from(HEAD).orderBy(HEAD.POSITION.desc()).limit(inline(1)));
  }

  /**
   * Notes in the history's state that rows up to a revision leave the log. If the log was pruned
   * further than the state knows, the history begins again at the compact revision.
   *
   * @param pruned how far the log is pruned before that
   */
  public static Query settleHistory(Field<Long> pruned, Field<Long> compacted, long newest) {
    var state = HISTORY_STATE;
    // MySQL assigns from left to right, so the column that both read is set last.
    return update(state)
        .set(
            state.COMPLETE_FROM,
            when(state.PRUNED_REVISION.lt(pruned), greatest(state.COMPLETE_FROM, compacted))
                .otherwise(state.COMPLETE_FROM))
        .set(state.PRUNED_REVISION, greatest(state.PRUNED_REVISION, pruned, inline(newest)));
  }
}
