package dev.rowan.dialects.history;

import static dev.rowan.migrations.Tables.HEAD;
import static dev.rowan.migrations.Tables.HISTORY;
import static dev.rowan.migrations.Tables.HISTORY_STATE;
import static dev.rowan.migrations.Tables.HISTORY_VALUE;
import static dev.rowan.migrations.Tables.LOG;
import static dev.rowan.migrations.Tables.MOMENT;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.exists;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.greatest;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.sum;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogReads;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.sql.Queries;
import dev.rowan.dialects.sql.Sql;
import dev.rowan.support.Memory;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.OrderField;
import org.jooq.Query;
import org.jooq.Table;
import org.jspecify.annotations.Nullable;

/**
 * Builds the statements that write the history. Values are inlined, so that one round trip can
 * carry several statements. Thread safe.
 *
 * <p>Each transaction first updates the single row of {@code history_state}, which makes concurrent
 * transactions wait. In this example, the log was compacted at revision 45, and then pruned up to
 * revision 40 by an instance that retains no history:
 *
 * <pre>
 * complete_from 10, pruned_revision 30    before: an instance with a history last pruned the log
 *                                         up to revision 30
 * complete_from 45, pruned_revision 40    after: the pruned rows had end revisions of at most 45
 * </pre>
 */
public final class HistoryWrites {
  /** The maximum total size, in bytes, of the rows that one transaction copies or deletes. */
  public static final long STEP_BYTES_MAX = Memory.chunkBytes(8 << 20);

  /**
   * The maximum number of rows whose lengths one query reads. It is small because MySQL reads each
   * whole value to determine its length.
   */
  private static final int LENGTHS_MAX = 100;

  private final Sql sql;
  private final Queries queries;

  /** Creates the statement builder, which loads jOOQ. */
  public HistoryWrites(Sql sql) {
    this.sql = sql;
    this.queries = new Queries(sql);
  }

  Sql sql() {
    return sql;
  }

  public Queries queries() {
    return queries;
  }

  /**
   * The log's pruned and compact revisions, read before a transaction. If the caller passes null
   * instead, the statements use subqueries, which take locks in MySQL.
   */
  public record KnownRevisions(long prunedRevision, long compactRevision) {}

  private Field<Long> pruned(@Nullable KnownRevisions known) {
    return known == null ? queries.prunedRevision() : inline(known.prunedRevision);
  }

  private static Field<Long> compacted(@Nullable KnownRevisions known) {
    return known == null ? Queries.ofHead(HEAD.COMPACT_REVISION) : inline(known.compactRevision);
  }

  private List<String> inlined(List<Query> statements) {
    return statements.stream().map(queries::inlined).toList();
  }

  /**
   * Returns statements that record a gap in the history, for rows that are pruned without being
   * copied. The statements have no effect if another instance has already moved the rows.
   */
  public List<String> recordGap(@Nullable KnownRevisions known, long[] ids) {
    // The first statement waits for any concurrent transaction, so that the second statement sees
    // which rows have been moved.
    return ids.length == 0
        ? List.of()
        : inlined(List.of(addBytes(inline(0)), gapUpdate(known, ids)));
  }

  private Query gapUpdate(@Nullable KnownRevisions known, long[] ids) {
    return update(HISTORY_STATE)
        .set(HISTORY_STATE.COMPLETE_FROM, greatest(HISTORY_STATE.COMPLETE_FROM, compacted(known)))
        .set(
            HISTORY_STATE.PRUNED_REVISION,
            greatest(
                HISTORY_STATE.PRUNED_REVISION, pruned(known), inline(RowId.newestRevision(ids))))
        .where(exists(selectOne().from(LOG).where(in(LOG.ID, ids))));
  }

  /**
   * Returns a statement that marks the history as complete only from the given revision onwards.
   */
  private static Query completeFrom(long revision) {
    return update(HISTORY_STATE)
        .set(HISTORY_STATE.COMPLETE_FROM, greatest(HISTORY_STATE.COMPLETE_FROM, inline(revision)));
  }

  private static Query addBytes(Field<? extends Number> bytes) {
    return update(HISTORY_STATE).set(HISTORY_STATE.BYTES, HISTORY_STATE.BYTES.plus(bytes));
  }

  /**
   * Returns a statement that adds the given number of key and value bytes to the size of the
   * history. With 0, the statement only locks the row of {@code history_state}, so that other
   * transactions wait.
   */
  public String countBytes(long bytes) {
    return queries.inlined(addBytes(inline(bytes)));
  }

  /**
   * The rows that one transaction can copy without taking too long.
   *
   * @param count the number of rows, counted from the first
   * @param lostEnd the highest end revision among rows that are in neither the log nor the history;
   *     0 if there are none
   */
  public record Part(int count, long lostEnd) {}

  /** Chooses the rows for the next transaction. */
  public Part nextPart(Connection connection, long[] ids, long[] ends) throws SQLException {
    LogReads reads = new LogReads(connection, sql);
    int[] retained = IntStream.range(0, ids.length).filter(i -> ends[i] > 0).toArray();
    Map<Long, Long> missing = new HashMap<>();
    long bytes = 0;
    int next = 0;
    while (next < retained.length && bytes < STEP_BYTES_MAX) {
      int[] some =
          Arrays.copyOfRange(retained, next, Math.min(retained.length, next + LENGTHS_MAX));
      long[] someIds = Arrays.stream(some).mapToLong(i -> ids[i]).toArray();
      for (@Nullable BareRow row : reads.bareRows(someIds)) {
        if (bytes < STEP_BYTES_MAX) {
          int i = retained[next++];
          if (row == null) {
            missing.put(ids[i], ends[i]);
          } else {
            bytes += row.key().size() + row.valueBytes();
          }
        }
      }
    }
    return new Part(
        next < retained.length ? retained[next] : ids.length, lostEnd(connection, missing));
  }

  /**
   * Returns the highest end revision among the rows that are missing from both the log and the
   * history. Such rows exist if an older version of Rowan pruned them without copying them.
   */
  private long lostEnd(Connection connection, Map<Long, Long> missing) throws SQLException {
    if (!missing.isEmpty()) {
      long[] ids = missing.keySet().stream().mapToLong(Long::longValue).toArray();
      queries.fetch(
          connection,
          select(HISTORY.ID).from(HISTORY).where(in(HISTORY.ID, ids)),
          row -> missing.remove(row.getLong(1)));
    }
    return missing.values().stream().mapToLong(Long::longValue).max().orElse(0);
  }

  /**
   * Returns statements that copy rows from the log into the history. The rows must then be pruned
   * in the same transaction.
   *
   * @param ids the ids of the rows that {@link #nextPart} chose
   * @param ends the end revision of each row; 0 for an excluded row
   */
  public List<String> copyToHistory(
      @Nullable KnownRevisions known, long[] ids, long[] ends, Part part) {
    List<String> statements = new ArrayList<>(recordMove(known, ids, part.lostEnd));
    List<Row> retained =
        IntStream.range(0, ids.length)
            .filter(i -> ends[i] > 0)
            .mapToObj(i -> new Row(ids[i], ends[i]))
            .sorted(Comparator.comparingLong(Row::id))
            .toList();
    if (!retained.isEmpty()) {
      statements.addAll(inlined(copy(retained)));
    }
    return statements;
  }

  private static List<Query> copy(List<Row> rows) {
    Field<Integer> keyBytes = Queries.bytes(LOG.KEY);
    Field<Integer> valueBytes = Queries.bytesOrZero(LOG.VALUE);
    Condition copied =
        in(LOG.ID, rows.stream().mapToLong(Row::id).toArray())
            .and(keyBytes.le(History.KEY_BYTES_MAX));
    return List.of(
        addBytes(total(keyBytes.plus(valueBytes), LOG, copied)),
        insertInto(
                HISTORY,
                HISTORY.ID,
                HISTORY.KEY,
                HISTORY.CREATE_REVISION,
                HISTORY.VERSION,
                HISTORY.LEASE,
                HISTORY.VALUE_BYTES,
                HISTORY.END_REVISION)
            .select(
                select(
                        LOG.ID,
                        LOG.KEY,
                        LOG.CREATE_REVISION,
                        LOG.VERSION,
                        LOG.LEASE,
                        valueBytes,
                        endOf(rows))
                    .from(LOG)
                    .where(copied)),
        insertInto(HISTORY_VALUE, HISTORY_VALUE.ID, HISTORY_VALUE.VALUE)
            .select(select(LOG.ID, LOG.VALUE).from(LOG).where(copied, valueBytes.gt(0))));
  }

  private static Field<BigDecimal> total(Field<Integer> bytes, Table<?> table, Condition rows) {
    return field(select(coalesce(sum(bytes), BigDecimal.ZERO)).from(table).where(rows));
  }

  /**
   * Returns statements that update the history's state for the rows being moved. They also account
   * for any earlier pruning by an instance that retains no history.
   *
   * @param lostEnd as in {@link Part}
   */
  public List<String> recordMove(@Nullable KnownRevisions known, long[] ids, long lostEnd) {
    Query settle =
        Queries.recordPruningInHistory(pruned(known), compacted(known), RowId.newestRevision(ids));
    return inlined(lostEnd == 0 ? List.of(settle) : List.of(settle, completeFrom(lostEnd)));
  }

  private record Row(long id, long end) {}

  /**
   * Returns an expression that maps a row's id to its end revision. The expression is nested so
   * that the database evaluates it as a binary search.
   */
  private static Field<Long> endOf(List<Row> rows) {
    if (rows.size() == 1) {
      return inline(rows.getFirst().end());
    }
    int middle = rows.size() / 2;
    return when(LOG.ID.lt(rows.get(middle).id()), endOf(rows.subList(0, middle)))
        .otherwise(endOf(rows.subList(middle, rows.size())));
  }

  /**
   * One step of {@link History#expire}.
   *
   * @param count the number of rows or timestamps that the step deletes
   * @param lastEnd the highest end revision among its rows; 0 if there are none
   * @param statements the statements, which must run in one transaction
   */
  public record Step(int count, long lastEnd, List<String> statements) {}

  /**
   * Returns a step that deletes the rows with the oldest end revisions.
   *
   * @param fromEnd a lower bound on the end revisions of all rows. Without this bound, PostgreSQL
   *     would scan deleted rows that haven't been vacuumed yet
   */
  public Step expireRows(Connection connection, long fromEnd, long throughEnd, int rowsMax)
      throws SQLException {
    History.Ended rows =
        ended(
            connection,
            HISTORY.END_REVISION.between(fromEnd, throughEnd),
            HISTORY.END_REVISION,
            rowsMax);
    if (rows.ids().length == 0) {
      return new Step(0, 0, List.of());
    }
    return new Step(
        rows.ids().length, rows.lastEnd(), delete(completeFrom(rows.lastEnd()), rows.ids()));
  }

  static Field<Integer> rowBytes() {
    return Queries.bytes(HISTORY.KEY).plus(HISTORY.VALUE_BYTES);
  }

  /** Selects as many rows as one transaction may delete. */
  History.Ended ended(Connection connection, Condition rows, OrderField<?> order, int rowsMax)
      throws SQLException {
    List<Row> found = new ArrayList<>();
    long[] bytes = {0};
    queries.fetch(
        connection,
        select(HISTORY.ID, HISTORY.END_REVISION, rowBytes())
            .from(HISTORY)
            .where(rows)
            .orderBy(order)
            .limit(Math.min(rowsMax, History.ROWS_MAX)),
        row -> {
          if (bytes[0] < STEP_BYTES_MAX) {
            found.add(new Row(row.getLong(1), row.getLong(2)));
            bytes[0] += row.getLong(3);
          }
        });
    return new History.Ended(
        found.stream().mapToLong(Row::id).toArray(),
        found.stream().mapToLong(Row::end).max().orElse(0));
  }

  /** Returns statements that delete rows whose gap has been recorded. */
  List<String> delete(long[] ids) {
    return delete(addBytes(inline(0)), ids);
  }

  private List<String> delete(Query locking, long[] ids) {
    return inlined(
        List.of(
            locking,
            // Compute the size in SQL, because another instance may have deleted some of the rows
            // while the first statement waited for its lock.
            addBytes(total(rowBytes(), HISTORY, in(HISTORY.ID, ids)).neg()),
            deleteFrom(HISTORY_VALUE).where(in(HISTORY_VALUE.ID, ids)),
            deleteFrom(HISTORY).where(in(HISTORY.ID, ids))));
  }

  /**
   * Returns a step that deletes expired timestamps and invalidates those written by an incorrect
   * clock. Afterwards, the history's first revision has a timestamp, so that readers can report
   * when the history starts.
   */
  public Step expireTimes(Connection connection, long through, int timesMax) throws SQLException {
    // Keep the last timestamp in the expired range, because it also applies to later revisions.
    long oldest =
        queries.number(
            connection,
            select(max(MOMENT.REVISION)).from(MOMENT).where(MOMENT.REVISION.le(through)));
    List<Long> old = new ArrayList<>();
    queries.fetch(
        connection,
        select(MOMENT.REVISION)
            .from(MOMENT)
            .where(MOMENT.REVISION.lt(oldest))
            .orderBy(MOMENT.REVISION)
            .limit(Math.min(timesMax, History.ROWS_MAX)),
        row -> old.add(row.getLong(1)));
    long future = System.currentTimeMillis() + History.CLOCK_SKEW_MAX.toMillis();
    return new Step(
        old.size(),
        0,
        inlined(
            List.of(
                completeFrom(oldest),
                deleteFrom(MOMENT).where(MOMENT.REVISION.le(old.isEmpty() ? 0 : old.getLast())),
                update(MOMENT).set(MOMENT.TIME_MS, 0L).where(MOMENT.TIME_MS.gt(future)))));
  }

  /** Returns the condition that a column equals one of the given ids, which are inlined. */
  static Condition in(Field<Long> column, long[] ids) {
    return column.in(LongStream.of(ids).mapToObj(id -> inline(id)).toList());
  }
}
