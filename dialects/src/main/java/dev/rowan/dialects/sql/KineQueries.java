package dev.rowan.dialects.sql;

import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectCount;
import static org.jooq.impl.DSL.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.LongConsumer;
import org.jooq.Field;
import org.jooq.Query;
import org.jooq.Select;
import org.jooq.Table;

/** The queries of kine's table, which has no migration here. Loads jOOQ. */
public final class KineQueries {
  private static final Table<?> KINE = table(name("kine"));
  private static final Field<Long> ID = column("id");
  private static final Field<Long> DELETED = column("deleted");
  private static final Field<String> NAME = column("name").coerce(String.class);

  private final Queries queries;

  public KineQueries(Sql sql) {
    queries = new Queries(sql);
  }

  private static Field<Long> column(String column) {
    return field(name("kine", column), Long.class);
  }

  /** With MAX, MySQL would read the whole table. */
  static Query newestPut() {
    return select(ID).from(KINE).where(DELETED.eq(inline(0L))).orderBy(ID.desc()).limit(inline(1));
  }

  /** The greatest id; 0 if the table is empty. */
  public long newestId(Connection connection) throws SQLException {
    return queries.number(connection, select(max(ID)).from(KINE));
  }

  /** Passes the id of each key's newest row, in any order. The database sorts no values for it. */
  public void newestIds(Connection connection, LongConsumer ids) throws SQLException {
    queries.fetch(connection, newestOfEach(), row -> ids.accept(row.getLong(1)));
  }

  /** Counts the ids of {@link #newestIds}. */
  public long keys(Connection connection) throws SQLException {
    return queries.number(connection, selectCount().from(newestOfEach().asTable("newest")));
  }

  private static Select<?> newestOfEach() {
    return select(max(ID).as("id")).from(KINE).groupBy(NAME);
  }

  /** Selects id, name, created, create_revision, lease, value and deleted, in the order of ids. */
  public void rows(Connection connection, List<Long> ids, Queries.RowReader reader)
      throws SQLException {
    queries.fetch(
        connection,
        select(
                ID,
                NAME,
                column("created"),
                column("create_revision"),
                column("lease"),
                column("value"),
                DELETED)
            .from(KINE)
            .where(ID.in(ids))
            .orderBy(ID),
        reader);
  }
}
