package dev.rowan.dialects.history;

import static dev.rowan.migrations.Tables.HEAD;
import static dev.rowan.migrations.Tables.HISTORY;
import static dev.rowan.migrations.Tables.HISTORY_STATE;
import static dev.rowan.migrations.Tables.HISTORY_VALUE;
import static dev.rowan.migrations.Tables.MOMENT;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.min;
import static org.jooq.impl.DSL.noCondition;
import static org.jooq.impl.DSL.or;
import static org.jooq.impl.DSL.position;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectCount;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.substring;
import static org.jooq.impl.DSL.sum;
import static org.jooq.impl.DSL.val;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.Columns;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.sql.Queries;
import dev.rowan.dialects.sql.Sql;
import dev.rowan.support.Throttle;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.OrderField;
import org.jooq.Select;
import org.jooq.SelectWhereStep;
import org.jooq.Table;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the history reads, which are the same in every database. With a million rows, each
 * read takes less than 0.3 s. Each dialect provides the connections and implements the writes.
 * Thread safe.
 */
public abstract class QueriedHistory implements History {
  private static final Logger LOG = LoggerFactory.getLogger(QueriedHistory.class);

  /**
   * The threshold between two query plans. With fewer changes in a key range, the query selects
   * them by key and sorts them by id. With more, it is faster to scan in descending id order and
   * filter by key.
   */
  private static final int SORTED_MAX = 10_000;

  /**
   * The maximum number of rows or timestamps that one query looks up individually. SQLite allows at
   * most 1,000 conditions.
   */
  private static final int LOOKUPS_PER_QUERY = 250;

  private final LazyWrites statements;
  private final Throttle noSpace = new Throttle(Duration.ofHours(1));

  /** A read that runs on a connection in autocommit mode. */
  protected interface Read<T> {
    T on(Connection connection) throws SQLException;
  }

  protected QueriedHistory(LazyWrites statements) {
    this.statements = statements;
  }

  /** Runs a read on one of the dialect's connections. */
  protected abstract <T> T read(Read<T> read) throws LogException;

  /** A change to the history's tables. */
  public interface Write {
    void on(Connection connection, Transaction transaction) throws SQLException;
  }

  /** Runs statements in one transaction, on a {@link Write}'s connection. */
  public interface Transaction {
    void run(List<String> statements) throws SQLException;
  }

  /** Runs a change on a connection that may write, and commits it. */
  protected abstract void write(Write write) throws LogException;

  /** Warns that rows are being deleted because the database has no space for the history. */
  protected final void warnOfNoSpace(LogException.Full e) {
    if (noSpace.tryAcquire()) {
      LOG.atWarn()
          .addKeyValue("error", e.getMessage())
          .log("the database has no space left for the history: compacted changes are lost");
    }
  }

  private void fetch(Select<?> query, Queries.RowReader reader) throws LogException {
    Queries loaded = statements.get().queries();
    var _ =
        read(connection -> {
          loaded.fetch(connection, query, reader);
          return connection;
        });
  }

  private long number(Select<?> query) throws LogException {
    Queries loaded = statements.get().queries();
    return read(connection -> loaded.number(connection, query));
  }

  @Override
  public State state() throws LogException {
    List<State> found = new ArrayList<>();
    fetch(
        select(HISTORY_STATE.COMPLETE_FROM, HISTORY_STATE.BYTES, HISTORY_STATE.EXCLUDED)
            .from(HISTORY_STATE),
        row -> found.add(new Exclusions(row.getString(3)).state(row.getLong(1), row.getLong(2))));
    return found.getLast();
  }

  @Override
  public void exclude(Collection<ByteString> prefixes) throws LogException {
    Sql sql = statements.get().sql();
    write((connection, _) -> Exclusions.exclude(connection, sql, prefixes));
  }

  @Override
  public void delete(Gap gap, long[] ids) throws LogException {
    HistoryWrites loaded = statements.get();
    write((connection, transaction) -> {
      Exclusions.addGap(connection, loaded.sql(), gap);
      if (ids.length > 0) {
        transaction.run(loaded.delete(ids));
      }
    });
  }

  @Override
  public Ended oldest(Keys keys, long fromEnd) throws LogException {
    Condition rows =
        range(unindexedKey(), keys.from(), keys.to()).and(HISTORY.END_REVISION.ge(fromEnd));
    HistoryWrites loaded = statements.get();
    return read(connection -> loaded.ended(connection, rows, HISTORY.END_REVISION, ROWS_MAX));
  }

  @Override
  public Ended within(Gap gap) throws LogException {
    Keys keys = gap.keys();
    Condition rows =
        range(HISTORY.KEY, keys.from(), keys.to())
            .and(HISTORY.END_REVISION.plus(inline(0)).le(gap.until()));
    HistoryWrites loaded = statements.get();
    return read(connection -> loaded.ended(connection, rows, HISTORY.KEY, ROWS_MAX));
  }

  @Override
  public long bytes(Keys keys) throws LogException {
    return number(
        select(sum(HistoryWrites.rowBytes()))
            .from(HISTORY)
            .where(range(HISTORY.KEY, keys.from(), keys.to())));
  }

  @Override
  public @Nullable ByteString firstKey(ByteString from) throws LogException {
    List<ByteString> found = new ArrayList<>();
    fetch(
        select(HISTORY.KEY)
            .from(HISTORY)
            .where(range(HISTORY.KEY, from, null))
            .orderBy(HISTORY.KEY)
            .limit(inline(1)),
        row -> found.add(ByteString.copyFrom(row.getBytes(1))));
    return found.isEmpty() ? null : found.getLast();
  }

  /** Returns the key in an expression, which stops the planner from using its index. */
  private static Field<byte[]> unindexedKey() {
    return substring(HISTORY.KEY.coerce(String.class), inline(1)).coerce(HISTORY.KEY);
  }

  @Override
  public Page at(long revision, Keys keys, int rowsMax) throws LogException {
    Cursor end = searchEnd(keys, range(HISTORY.KEY, keys.from(), keys.to()), HISTORY.KEY);
    Condition current =
        range(HISTORY.KEY, keys.from(), end == null ? keys.to() : end.nextKey())
            .and(HISTORY.END_REVISION.gt(revision))
            .and(HISTORY.ID.le(RowId.last(revision)));
    return page(keys, current, HISTORY.KEY, rowsMax, end);
  }

  /**
   * These queries wrap some columns in expressions to stop the planner from using their indexes.
   */
  @Override
  public Page changes(long afterId, long beforeId, Keys keys, boolean deletionsOnly, int rowsMax)
      throws LogException {
    // The version is inlined, because the planner uses the index on deletions only if the version
    // is a literal.
    Condition kind = deletionsOnly ? HISTORY.VERSION.eq(inline(0L)) : noCondition();
    Condition range = range(HISTORY.KEY, keys.from(), keys.to());
    Table<?> some = selectOne().from(HISTORY).where(range).limit(inline(SORTED_MAX)).asTable("n");
    if (number(selectCount().from(some)) < SORTED_MAX) {
      Field<Long> id = HISTORY.ID.plus(inline(0));
      return page(
          keys, range.and(between(id, afterId, beforeId)).and(kind), id.desc(), rowsMax, null);
    }
    Cursor last =
        searchEnd(keys, between(HISTORY.ID, afterId, beforeId).and(kind), HISTORY.ID.desc());
    // The cursor omits the key of the last scanned row, because that key may be outside the range
    // that the caller requested.
    long firstId = last == null ? 0 : RowId.first(RowId.revision(last.id()));
    Cursor end = firstId > afterId ? new Cursor(firstId, ByteString.EMPTY) : null;
    Condition rows =
        range(unindexedKey(), keys.from(), keys.to())
            .and(between(HISTORY.ID, Math.max(afterId, firstId - 1), beforeId))
            .and(kind);
    return page(keys, rows, HISTORY.ID.desc(), rowsMax, end);
  }

  private static Condition between(Field<Long> id, long afterId, long beforeId) {
    return id.lt(beforeId).and(id.gt(afterId));
  }

  private static Condition range(Field<byte[]> key, ByteString from, @Nullable ByteString to) {
    return key.ge(from.toByteArray()).and(to == null ? noCondition() : key.lt(to.toByteArray()));
  }

  /**
   * Limits the duration of a substring search by finding the last row that it may scan.
   *
   * @return null if the search may scan all rows
   */
  private @Nullable Cursor searchEnd(Keys keys, Condition rows, OrderField<?> order)
      throws LogException {
    List<Cursor> found = new ArrayList<>();
    if (!keys.containing().isEmpty()) {
      fetch(
          select(HISTORY.ID, HISTORY.KEY)
              .from(HISTORY)
              .where(rows)
              .orderBy(order)
              .limit(inline(1))
              .offset(inline(SEARCH_ROWS_MAX - 1)),
          row -> found.add(new Cursor(row.getLong(1), ByteString.copyFrom(row.getBytes(2)))));
    }
    return found.isEmpty() ? null : found.getLast();
  }

  /**
   * Reads the first page of rows whose keys contain the requested bytes.
   *
   * @param end the position at which the search stops; null if no rows follow
   */
  private Page page(
      Keys keys, Condition rows, OrderField<?> order, int rowsMax, @Nullable Cursor end)
      throws LogException {
    Field<String> part = val(keys.containing().toByteArray()).coerce(String.class);
    Condition containing =
        keys.containing().isEmpty()
            ? noCondition()
            : position(HISTORY.KEY.coerce(String.class), part).gt(inline(0));
    Select<?> query = selectBareRows().where(containing, rows).orderBy(order).limit(rowsMax);
    Queries loaded = statements.get().queries();
    List<BareRow> found =
        read(connection -> {
          List<BareRow> read = new ArrayList<>();
          loaded.fetch(connection, query, row -> read.add(Columns.bareRow(row)));
          return read;
        });
    return found.size() < rowsMax
        ? new Page(found, end)
        : new Page(found, new Cursor(found.getLast().id(), found.getLast().key()));
  }

  private static SelectWhereStep<?> selectBareRows() {
    return select(
            HISTORY.ID,
            HISTORY.KEY,
            HISTORY.CREATE_REVISION,
            HISTORY.VERSION,
            HISTORY.LEASE,
            HISTORY.VALUE_BYTES,
            HISTORY.END_REVISION)
        .from(HISTORY);
  }

  /**
   * A key and the end revision of one of its rows, which is the revision at which the key next
   * changed.
   */
  private record End(ByteString key, long revision) {}

  @Override
  public List<@Nullable BareRow> before(List<ByteString> keys, long[] beforeIds)
      throws LogException {
    Map<End, BareRow> rows = new HashMap<>();
    for (int from = 0; from < beforeIds.length; from += LOOKUPS_PER_QUERY) {
      List<Condition> replaced = new ArrayList<>();
      for (int i = from; i < Math.min(beforeIds.length, from + LOOKUPS_PER_QUERY); i++) {
        replaced.add(
            HISTORY
                .KEY
                .eq(keys.get(i).toByteArray())
                .and(HISTORY.END_REVISION.eq(RowId.revision(beforeIds[i])))
                .and(HISTORY.ID.lt(beforeIds[i])));
      }
      fetch(
          selectBareRows().where(or(replaced)),
          result -> {
            BareRow row = Columns.bareRow(result);
            rows.put(new End(row.key(), result.getLong(7)), row);
          });
    }
    List<@Nullable BareRow> found = new ArrayList<>();
    for (int i = 0; i < beforeIds.length; i++) {
      found.add(rows.get(new End(keys.get(i), RowId.revision(beforeIds[i]))));
    }
    return found;
  }

  @Override
  public List<@Nullable LogRow> rows(long[] ids) throws LogException {
    return byId(ids, QueriedHistory::selectRows, Columns::row);
  }

  private static SelectWhereStep<?> selectRows() {
    return select(
            HISTORY.ID,
            HISTORY.KEY,
            HISTORY.CREATE_REVISION,
            HISTORY.VERSION,
            HISTORY.LEASE,
            HISTORY_VALUE.VALUE)
        .from(HISTORY)
        .leftJoin(HISTORY_VALUE)
        .on(HISTORY_VALUE.ID.eq(HISTORY.ID));
  }

  @Override
  public List<@Nullable BareRow> bareRows(long[] ids) throws LogException {
    return byId(ids, QueriedHistory::selectBareRows, Columns::bareRow);
  }

  private interface RowDecoder<R> {
    R decode(ResultSet row) throws SQLException;
  }

  /**
   * @param query creates a query whose first column is the row's id
   */
  private <R> List<@Nullable R> byId(
      long[] ids, Supplier<SelectWhereStep<?>> query, RowDecoder<R> decoder) throws LogException {
    Map<Long, R> rows = new HashMap<>();
    for (int from = 0; from < ids.length; from += ROWS_MAX) {
      long[] some = Arrays.copyOfRange(ids, from, Math.min(ids.length, from + ROWS_MAX));
      fetch(
          query.get().where(HistoryWrites.in(HISTORY.ID, some)),
          row -> rows.put(row.getLong(1), decoder.decode(row)));
    }
    List<@Nullable R> found = new ArrayList<>();
    LongStream.of(ids).forEach(id -> found.add(rows.get(id)));
    return found;
  }

  @Override
  public long[] times(long[] revisions) throws LogException {
    long[] times = new long[revisions.length];
    for (int from = 0; from < revisions.length; from += LOOKUPS_PER_QUERY) {
      int first = from;
      int count = Math.min(revisions.length - from, LOOKUPS_PER_QUERY);
      fetch(
          select(
              Arrays.stream(revisions, from, from + count)
                  .mapToObj(QueriedHistory::timeOf)
                  .toList()),
          row -> {
            for (int i = 0; i < count; i++) {
              times[first + i] = row.getLong(i + 1);
            }
          });
    }
    return times;
  }

  private static Field<Long> timeOf(long revision) {
    return field(
        select(MOMENT.TIME_MS)
            .from(MOMENT)
            .where(MOMENT.REVISION.le(revision))
            .orderBy(MOMENT.REVISION.desc())
            .limit(inline(1)));
  }

  /**
   * Selects the revision just before the next stored timestamp, or the current revision if there is
   * no later timestamp. Uses a single query, because a write between two queries would change the
   * result.
   */
  @Override
  public long revisionAt(Instant time) throws LogException {
    Table<?> moment =
        select(MOMENT.REVISION)
            .from(MOMENT)
            .where(MOMENT.TIME_MS.gt(inline(0L)), MOMENT.TIME_MS.le(time.toEpochMilli()))
            .orderBy(MOMENT.TIME_MS.desc(), MOMENT.REVISION.desc())
            .limit(inline(1))
            .asTable("m");
    Field<Long> beforeNext =
        field(
            select(min(MOMENT.REVISION).minus(inline(1)))
                .from(MOMENT)
                .where(MOMENT.REVISION.gt(moment.field(MOMENT.REVISION))));
    return Math.max(
        0, number(select(coalesce(beforeNext, Queries.ofHead(HEAD.REVISION))).from(moment)));
  }
}
