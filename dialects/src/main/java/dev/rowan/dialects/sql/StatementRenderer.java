package dev.rowan.dialects.sql;

import static dev.rowan.migrations.Tables.HEAD;
import static dev.rowan.migrations.Tables.HISTORY_STATE;
import static dev.rowan.migrations.Tables.LOG;
import static dev.rowan.migrations.Tables.META;
import static dev.rowan.migrations.Tables.MOMENT;
import static dev.rowan.migrations.Tables.STORE;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.greatest;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.localDateTimeAdd;
import static org.jooq.impl.DSL.localDateTimeSub;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectCount;
import static org.jooq.impl.DSL.sum;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.val;
import static org.jooq.impl.DSL.when;

import dev.rowan.migrations.Tables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.util.EnumSet;
import java.util.Set;
import org.jooq.Condition;
import org.jooq.DatePart;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Query;
import org.jooq.Record2;
import org.jooq.SQLDialect;
import org.jooq.Select;
import org.jooq.SelectJoinStep;
import org.jooq.Table;
import org.jooq.impl.DSL;

/**
 * Generates the {@link RenderedStatement} statements with jOOQ. It runs during the build, never in
 * a server.
 */
public final class StatementRenderer {
  /**
   * The size limit for a small value. SQLite stores a larger value in pages of its own, which are
   * freed when the value is deleted.
   */
  private static final int SMALL_BYTES = 4096;

  private static final Set<RenderedStatement> SERVER_ONLY =
      EnumSet.range(RenderedStatement.NEWEST_POSITION, RenderedStatement.LEAVE);
  private static final Set<RenderedStatement> SQLITE_ONLY =
      EnumSet.range(RenderedStatement.NEWEST_ID, RenderedStatement.DELETE_SMALL_ROWS);

  private final Sql.Dialect dialect;
  private final Queries queries;

  private StatementRenderer(Sql.Dialect dialect) {
    this.dialect = dialect;
    queries = new Queries(dialect, dialect == Sql.Dialect.POSTGRES ? Sql.SCHEMA_PLACEHOLDER : null);
  }

  /** Writes one file per dialect. The argument is the directory of the compiled classes. */
  public static void main(String[] args) throws IOException {
    Path directory = Path.of(args[0], Sql.class.getPackageName().split("\\.", -1));
    for (Sql.Dialect dialect : Sql.Dialect.values()) {
      Path file = directory.resolve(dialect.file());
      String text = new StatementRenderer(dialect).all();
      // Leave an unchanged file alone, because a newer timestamp would make Maven recompile all
      // dependent modules.
      if (Files.notExists(file) || !Files.readString(file).equals(text)) {
        Files.writeString(file, text);
      }
    }
  }

  private String all() {
    var text = new StringBuilder();
    for (RenderedStatement statement : RenderedStatement.values()) {
      if (!(dialect == Sql.Dialect.SQLITE ? SERVER_ONLY : SQLITE_ONLY).contains(statement)) {
        text.append("-- ").append(statement).append('\n');
        text.append(render(statement)).append('\n');
      }
    }
    return text.toString();
  }

  private String render(RenderedStatement statement) {
    if ((statement == RenderedStatement.ANNOUNCE || statement == RenderedStatement.PUT_META)
        && dialect == Sql.Dialect.MYSQL) {
      // Render for MariaDB, because jOOQ's MySQL dialect gives the inserted row an alias. MariaDB
      // rejects that alias, as does MySQL before 8.0.19.
      return DSL.using(SQLDialect.MARIADB).render(query(statement));
    }
    return queries.text(query(statement));
  }

  private Query query(RenderedStatement statement) {
    return switch (statement) {
      case LIVE_META ->
          meta()
              .where(liveMeta())
              .orderBy(
                  dialect == Sql.Dialect.POSTGRES ? META.BUCKET.collate("C") : META.BUCKET,
                  META.ID);
      case META_AFTER -> meta().where(META.POSITION.gt(number()));
      case KEYS_AFTER -> keysAfter(LOG.KEY);
      case SHORT_KEYS_AFTER ->
          keysAfter(when(Queries.bytes(LOG.KEY).coerce(Long.class).le(number()), LOG.KEY));
      case LONG_KEYS_AFTER -> longKeysAfter();
      case ROWS_AFTER ->
          rows(LOG.VALUE)
              .where(LOG.ID.gt(number()))
              .orderBy(LOG.ID)
              .limit(inline(RenderedStatement.VALUE_ROWS));
      case COUNT_BETWEEN -> selectCount().from(LOG).where(between(LOG.ID));
      case COUNT_LIVE_META -> selectCount().from(META).where(liveMeta());
      case COUNT_META_AFTER -> selectCount().from(META).where(META.POSITION.gt(number()));
      case ROWS_BETWEEN -> rows(LOG.VALUE).where(between(LOG.ID)).orderBy(LOG.ID);
      case LENGTHS_BETWEEN ->
          select(LOG.ID, Queries.bytes(LOG.KEY).plus(Queries.bytesOrZero(LOG.VALUE)))
              .from(LOG)
              .where(between(LOG.ID))
              .orderBy(LOG.ID)
              .limit(inline(RenderedStatement.LOAD_ROWS));
      case BARE_ROWS -> rows(Queries.bytesOrZero(LOG.VALUE)).where(LOG.ID.in(number()));

      case NEWEST_HEAD ->
          select(HEAD.POSITION, HEAD.REVISION, HEAD.COMPACT_REVISION, HEAD.TOKEN)
              .from(HEAD)
              .orderBy(HEAD.POSITION.desc())
              .limit(inline(1));
      case FIRST_KEY -> select(LOG.KEY).from(LOG).orderBy(LOG.ID).limit(inline(1));
      case META_IN_BUCKET -> meta().where(META.BUCKET.eq(val("")).and(liveMeta()));
      case COUNT_KEYS -> {
        Table<?> newest = select(max(LOG.ID).as("id")).from(LOG).groupBy(LOG.KEY).asTable("newest");
        yield selectCount()
            .from(newest)
            .join(LOG)
            .on(LOG.ID.eq(newest.field("id", Long.class)))
            .where(LOG.VERSION.gt(inline(0L)));
      }

      case NEWEST_POSITION -> select(max(HEAD.POSITION)).from(HEAD);
      case DELETE_HEADS -> deleteFrom(HEAD).where(between(HEAD.POSITION));
      case HEADS_AFTER ->
          select(HEAD.POSITION, HEAD.REVISION, HEAD.COMPACT_REVISION, HEAD.TOKEN)
              .from(HEAD)
              .where(HEAD.POSITION.gt(number()))
              .orderBy(HEAD.POSITION)
              .limit(inline(RenderedStatement.HEADS));
      case DELETE_META_BETWEEN ->
          deleteFrom(META).where(between(META.POSITION)).and(META.BUCKET.eq(val("")));
      case PUT_META ->
          insertInto(META, META.BUCKET, META.ID, META.BLOB, META.POSITION)
              .values(val(""), val(new byte[0]), val(new byte[0]), inline(1L))
              .onConflict(META.BUCKET, META.ID)
              .doUpdate()
              .set(META.BLOB, val(new byte[0]))
              .set(META.POSITION, inline(1L));
      case RAISE_PRUNED -> update(STORE).set(STORE.PRUNED_REVISION, number());
      case NEWEST_HEARTBEAT -> select(max(Tables.INSTANCE.SEEN)).from(Tables.INSTANCE);
      case CLUSTER_ID -> select(STORE.CLUSTER_ID).from(STORE);
      case SCHEMA_VERSION -> select(STORE.SCHEMA_VERSION).from(STORE);
      case MOVE_SCHEMA_VERSION -> {
        Field<Long> version = STORE.SCHEMA_VERSION.coerce(Long.class);
        yield update(STORE).set(version, version.plus(number())).where(between(version));
      }
      case ANNOUNCE ->
          insertInto(
                  Tables.INSTANCE,
                  Tables.INSTANCE.ID,
                  Tables.INSTANCE.MEMBER_ID,
                  Tables.INSTANCE.NAME,
                  Tables.INSTANCE.CLIENT_URLS,
                  Tables.INSTANCE.JOINED,
                  Tables.INSTANCE.SEEN)
              .values(number(), number(), val(""), val(""), now(), now())
              .onConflict(Tables.INSTANCE.ID)
              .doUpdate()
              .set(Tables.INSTANCE.SEEN, now())
              .set(Tables.INSTANCE.CLIENT_URLS, val(""));
      case FORGET_INSTANCES ->
          deleteFrom(Tables.INSTANCE)
              .where(
                  Tables.INSTANCE.SEEN.notBetween(
                      ago(Duration.ofDays(1)),
                      localDateTimeAdd(
                          now(),
                          inline(RenderedStatement.INSTANCE_TTL.toSeconds()),
                          DatePart.SECOND)));
      case LIVE_INSTANCES ->
          select(
                  Tables.INSTANCE.ID,
                  Tables.INSTANCE.MEMBER_ID,
                  Tables.INSTANCE.NAME,
                  Tables.INSTANCE.CLIENT_URLS)
              .from(Tables.INSTANCE)
              .where(
                  Tables.INSTANCE
                      .ID
                      .eq(number())
                      .or(Tables.INSTANCE.SEEN.gt(ago(RenderedStatement.INSTANCE_TTL))))
              .orderBy(Tables.INSTANCE.JOINED, Tables.INSTANCE.ID);
      case LEAVE -> deleteFrom(Tables.INSTANCE).where(Tables.INSTANCE.ID.eq(number()));

      case NEWEST_ID -> select(max(LOG.ID)).from(LOG);
      case LAST_OF_NEXT_IDS -> {
        Table<?> next =
            select(LOG.ID)
                .from(LOG)
                .where(between(LOG.ID))
                .orderBy(LOG.ID)
                .limit(number())
                .asTable("ids");
        yield select(max(next.field(LOG.ID))).from(next);
      }
      case SMALL_ROWS -> rows(LOG.VALUE).where(small()).orderBy(LOG.ID);
      case DELETE_SMALL_ROWS -> deleteFrom(LOG).where(small());

      case MOMENT ->
          moment(
              select(number(), greatest(number(), coalesce(max(MOMENT.TIME_MS), inline(0L))))
                  .from(MOMENT));
      case UNKNOWN_MOMENT -> {
        Table<?> newest =
            select(MOMENT.TIME_MS)
                .from(MOMENT)
                .orderBy(MOMENT.REVISION.desc())
                .limit(inline(1))
                .asTable("newest");
        yield moment(
            select(number(), inline(0L))
                .from(newest)
                .where(newest.field(MOMENT.TIME_MS).gt(inline(0L))));
      }
      case SETTLE_HISTORY ->
          Queries.recordPruningInHistory(
              queries.prunedRevision(), Queries.ofHead(HEAD.COMPACT_REVISION), 0);
      case SKIP_HISTORY ->
          update(HISTORY_STATE)
              .set(HISTORY_STATE.PRUNED_REVISION, number())
              .where(HISTORY_STATE.PRUNED_REVISION.ge(queries.prunedRevision()));
      case EXCLUDED ->
          select(
                  HISTORY_STATE.EXCLUDED,
                  HISTORY_STATE.COMPLETE_FROM,
                  Queries.ofHead(HEAD.COMPACT_REVISION))
              .from(HISTORY_STATE);
      case EXCLUDE ->
          update(HISTORY_STATE)
              .set(HISTORY_STATE.EXCLUDED, val(""))
              .where(HISTORY_STATE.EXCLUDED.eq(val("")));
      case RESTART_HISTORY ->
          update(HISTORY_STATE)
              .set(
                  HISTORY_STATE.COMPLETE_FROM,
                  greatest(HISTORY_STATE.COMPLETE_FROM, Queries.ofHead(HEAD.COMPACT_REVISION)));

      case KINE_NEWEST_ID -> KineQueries.newestId();
      case KINE_NEWEST_PUT -> KineQueries.newestPut();
    };
  }

  private static Select<?> keysAfter(Field<byte[]> key) {
    Field<?> valueBytes = Queries.bytesOrZero(LOG.VALUE).as("value_bytes");
    return select(LOG.ID, key, LOG.CREATE_REVISION, LOG.VERSION, LOG.LEASE, valueBytes)
        .from(LOG)
        .where(LOG.ID.gt(number()))
        .orderBy(LOG.ID)
        .limit(inline(RenderedStatement.LOAD_ROWS));
  }

  private static Query longKeysAfter() {
    Table<?> rows = keysAfter(LOG.KEY).asTable("page");
    Field<Long> id = field(name("id"), Long.class);
    var keyBytes = Queries.bytes(field(name("key"), byte[].class));
    Field<Long> earlier =
        sum(keyBytes)
            .over()
            .orderBy(id)
            .rowsUnboundedPreceding()
            .minus(keyBytes)
            .coerce(Long.class);
    Table<?> summed =
        select(rows.fields()).select(earlier.as("earlier")).from(rows).asTable("page");
    return select(rows.fields())
        .from(summed)
        .where(field(name("earlier"), Long.class).le(number()))
        .orderBy(id);
  }

  /** Returns a placeholder for a numeric parameter. */
  private static Param<Long> number() {
    return val(1L);
  }

  private static Condition between(Field<Long> column) {
    return column.gt(number()).and(column.le(number()));
  }

  /**
   * Matches the meta rows that haven't been deleted. Rows at position 0 are excluded, because they
   * contain a quorum member's local state and aren't part of the store.
   */
  private static Condition liveMeta() {
    return META.BLOB.isNotNull().and(META.POSITION.gt(inline(0L)));
  }

  private static Condition small() {
    return between(LOG.ID).and(Queries.bytesOrZero(LOG.VALUE).lt(inline(SMALL_BYTES)));
  }

  private static SelectJoinStep<?> meta() {
    return select(META.BUCKET, META.ID, META.BLOB).from(META);
  }

  private static SelectJoinStep<?> rows(Field<?> value) {
    return select(LOG.ID, LOG.KEY, LOG.CREATE_REVISION, LOG.VERSION, LOG.LEASE, value).from(LOG);
  }

  private static Query moment(Select<Record2<Long, Long>> row) {
    return insertInto(MOMENT, MOMENT.REVISION, MOMENT.TIME_MS).select(row).onDuplicateKeyIgnore();
  }

  /**
   * Returns the current time on the database's clock. MySQL uses UTC here because its columns have
   * no time zone.
   */
  private Field<LocalDateTime> now() {
    return field(dialect == Sql.Dialect.MYSQL ? "utc_timestamp(6)" : "now()", LocalDateTime.class);
  }

  private Field<LocalDateTime> ago(Duration time) {
    return localDateTimeSub(now(), inline(time.toSeconds()), DatePart.SECOND);
  }
}
