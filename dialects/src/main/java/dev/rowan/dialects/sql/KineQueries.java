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
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jooq.Field;
import org.jooq.Query;
import org.jooq.Select;
import org.jooq.Table;

/**
 * The queries on kine's table, which Rowan's migrations don't define. Using this class loads jOOQ.
 */
public final class KineQueries {
  private static final Table<?> KINE = table(name("kine"));
  private static final Field<Long> ID = column("id");
  private static final Field<Long> DELETED = column("deleted");
  private static final Field<String> NAME = column("name").coerce(String.class);

  /** The name of the row in which kine stores its compact revision. It is not a real key. */
  public static final String COMPACT_KEY = "compact_rev_key";

  /** The key that kine creates when it first starts. Kubernetes reads it but never writes it. */
  public static final String HEALTH_KEY = "/registry/health";

  private final Queries queries;

  public KineQueries(Sql sql) {
    queries = new Queries(sql);
  }

  private static Field<Long> column(String column) {
    return field(name("kine", column), Long.class);
  }

  /**
   * Selects the ID of the latest put by a client. It avoids MAX, which would make MySQL scan the
   * whole table.
   */
  static Query newestPut() {
    return select(ID)
        .from(KINE)
        .where(DELETED.eq(inline(0L)))
        .and(NAME.notIn(inline(COMPACT_KEY), inline(HEALTH_KEY)))
        .orderBy(ID.desc())
        .limit(inline(1));
  }

  static Query newestId() {
    return select(max(ID)).from(KINE);
  }

  /**
   * Passes the ID of each key's latest row to the consumer, in no particular order. The query
   * doesn't make the database sort any values.
   */
  public void newestIds(Connection connection, LongConsumer ids) throws SQLException {
    queries.fetch(connection, latestIdPerKey(), row -> ids.accept(row.getLong(1)));
  }

  /** Counts the IDs that {@link #newestIds} finds. */
  public long keys(Connection connection) throws SQLException {
    return queries.number(connection, selectCount().from(latestIdPerKey().asTable("newest")));
  }

  /** Counts the keys that aren't deleted. */
  public long liveKeys(Connection connection) throws SQLException {
    Table<?> newest = latestIdPerKey().asTable("newest");
    return queries.number(
        connection,
        selectCount()
            .from(newest)
            .join(KINE)
            .on(ID.eq(newest.field("id", Long.class)))
            .where(DELETED.eq(inline(0L)).and(NAME.ne(inline(COMPACT_KEY)))));
  }

  private static Select<?> latestIdPerKey() {
    return select(max(ID).as("id")).from(KINE).groupBy(NAME);
  }

  /** Returns the size in bytes of each given row's value, ordered by ID. */
  public List<Integer> valueSizes(Connection connection, List<Long> ids) throws SQLException {
    List<Integer> sizes = new ArrayList<>();
    queries.fetch(
        connection,
        select(Queries.bytesOrZero(column("value").coerce(byte[].class)))
            .from(KINE)
            .where(ID.in(ids))
            .orderBy(ID),
        row -> sizes.add(row.getInt(1)));
    return sizes;
  }

  /**
   * Selects the columns id, name, created, create_revision, lease, value and deleted of the given
   * rows, ordered by ID.
   */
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
