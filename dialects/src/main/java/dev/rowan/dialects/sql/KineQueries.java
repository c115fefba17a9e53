package dev.rowan.dialects.sql;

import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.table;

import java.sql.Connection;
import java.sql.SQLException;
import org.jooq.Field;
import org.jooq.Query;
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

  /** Selects id, name, created, create_revision, lease and value of each live key's newest row. */
  public String liveRows() {
    Table<?> newest = select(max(ID).as("id")).from(KINE).groupBy(NAME).asTable("newest");
    return queries.inlined(
        select(
                ID,
                NAME,
                column("created"),
                column("create_revision"),
                column("lease"),
                column("value"))
            .from(KINE)
            .join(newest)
            .on(ID.eq(field(name("newest", "id"), Long.class)))
            .where(DELETED.eq(0L), NAME.notIn("compact_rev_key", "compact_rev_key_apiserver"))
            .orderBy(ID));
  }
}
