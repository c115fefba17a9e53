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

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogReads;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.sql.Queries;
import dev.rowan.dialects.sql.Sql;
import dev.rowan.support.Throttle;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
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
import org.jooq.Query;
import org.jooq.Table;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The statements that write the history. Values are inlined, so that one round trip can carry
 * several statements. Any thread.
 *
 * <p>Each transaction first updates the state row, so that other transactions wait. In this
 * example, the log was compacted at 45, and pruned up to revision 40 without a history:
 *
 * <pre>
 * complete_from 10, pruned_revision 30    before: an instance with a history last pruned the log,
 *                                         up to 30
 * complete_from 45, pruned_revision 40    afterwards: the pruned rows had ended at 45 at the latest
 * </pre>
 */
public final class HistoryWrites {
  /** Bytes after which a step takes no further row, whether it copies or deletes them. */
  public static final long STEP_BYTES_MAX = 8 << 20;

  /** Rows whose lengths one query reads. MySQL reads their whole values for that. */
  private static final int LENGTHS_MAX = 100;

  private static final Logger log = LoggerFactory.getLogger(HistoryWrites.class);

  private final Sql sql;
  private final Queries queries;
  private final Throttle otherKeys = new Throttle(Duration.ofHours(1));

  /** Loads jOOQ. */
  public HistoryWrites(Sql sql) {
    this.sql = sql;
    this.queries = new Queries(sql);
  }

  public Queries queries() {
    return queries;
  }

  /**
   * How far the log is pruned and compacted before a transaction. If it is null, the statements
   * select these revisions. MySQL would take locks for that.
   */
  public record Known(long prunedRevision, long compactRevision) {}

  private Field<Long> pruned(@Nullable Known known) {
    return known == null ? queries.prunedRevision() : inline(known.prunedRevision);
  }

  private static Field<Long> compacted(@Nullable Known known) {
    return known == null ? Queries.ofHead(HEAD.COMPACT_REVISION) : inline(known.compactRevision);
  }

  private List<String> inlined(List<Query> statements) {
    return statements.stream().map(queries::inlined).toList();
  }

  /**
   * Records a gap: the rows are pruned without a copy in the history. Records nothing if another
   * instance has moved them already.
   */
  public List<String> recordGap(@Nullable Known known, long[] ids) {
    // The first statement waits for any other transaction. The second one then sees the rows that
    // were moved.
    return ids.length == 0
        ? List.of()
        : inlined(List.of(addBytes(inline(0)), gapUpdate(known, ids)));
  }

  private Query gapUpdate(@Nullable Known known, long[] ids) {
    return update(HISTORY_STATE)
        .set(HISTORY_STATE.COMPLETE_FROM, greatest(HISTORY_STATE.COMPLETE_FROM, compacted(known)))
        .set(
            HISTORY_STATE.PRUNED_REVISION,
            greatest(
                HISTORY_STATE.PRUNED_REVISION, pruned(known), inline(RowId.newestRevision(ids))))
        .where(exists(selectOne().from(LOG).where(in(LOG.ID, ids))));
  }

  /** Records that the history is complete only from a revision on. */
  private static Query completeFrom(long revision) {
    return update(HISTORY_STATE)
        .set(HISTORY_STATE.COMPLETE_FROM, greatest(HISTORY_STATE.COMPLETE_FROM, inline(revision)));
  }

  private static Query addBytes(Field<? extends Number> bytes) {
    return update(HISTORY_STATE).set(HISTORY_STATE.BYTES, HISTORY_STATE.BYTES.plus(bytes));
  }

  /**
   * Adds bytes of keys and values to the history's size. With 0, the statement only makes other
   * transactions wait.
   */
  public String countBytes(long bytes) {
    return queries.inlined(addBytes(inline(bytes)));
  }

  /**
   * The rows that one transaction can copy without taking too long.
   *
   * @param count the number of rows, counted from the first
   * @param lostEnd the newest end of rows that are in neither the log nor the history; 0 if there
   *     are none
   * @param gap whether another instance retains keys that this one excludes. That happens while
   *     instances are restarted with other prefixes
   */
  public record Part(int count, long lostEnd, boolean gap) {}

  /**
   * Chooses the rows for the next transaction.
   *
   * @param excluded the key prefixes that this instance excludes
   */
  public Part nextPart(Connection connection, long[] ids, long[] ends, List<ByteString> excluded)
      throws SQLException {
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
    boolean gap =
        retained.length < ids.length
            && Exclusions.excludeMore(excluded, Exclusions.stored(connection, sql));
    return new Part(
        next < retained.length ? retained[next] : ids.length, lostEnd(connection, missing), gap);
  }

  /**
   * The newest end of the missing rows that aren't in the history either. Another instance may have
   * moved them, but an older version deletes them.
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
   * Copies rows of the log into the history. Pruning has to follow in the same transaction.
   *
   * @param ids the rows of the part
   * @param ends the end of each row; 0 for an excluded row
   */
  public List<String> copyToHistory(@Nullable Known known, long[] ids, long[] ends, Part part) {
    List<String> statements = new ArrayList<>(recordMove(known, ids, part.lostEnd));
    long[] dropped =
        IntStream.range(0, ids.length).filter(i -> ends[i] == 0).mapToLong(i -> ids[i]).toArray();
    if (part.gap && dropped.length > 0) {
      if (otherKeys.passes()) {
        log.warn(
            "another instance keeps keys that this one leaves out, so the history begins again."
                + " Start all instances with the same --history-exclude");
      }
      statements.add(queries.inlined(gapUpdate(known, dropped)));
    }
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
   * Records that rows move into the history. Also records any earlier pruning without a history.
   *
   * @param lostEnd as in {@link Part}
   */
  public List<String> recordMove(@Nullable Known known, long[] ids, long lostEnd) {
    Query settle =
        Queries.settleHistory(pruned(known), compacted(known), RowId.newestRevision(ids));
    return inlined(lostEnd == 0 ? List.of(settle) : List.of(settle, completeFrom(lostEnd)));
  }

  private record Row(long id, long end) {}

  /** An expression for the end of a row, which the database finds by a binary search. */
  private static Field<Long> endOf(List<Row> rows) {
    if (rows.size() == 1) {
      return inline(rows.getFirst().end());
    }
    int middle = rows.size() / 2;
    return when(LOG.ID.lt(rows.get(middle).id()), endOf(rows.subList(0, middle)))
        .otherwise(endOf(rows.subList(middle, rows.size())));
  }

  /**
   * A step of {@link History#expire}.
   *
   * @param count the rows or times that it deletes
   * @param lastEnd the newest end of its rows; 0 if there are none
   * @param statements the statements, to run in one transaction
   */
  public record Step(int count, long lastEnd, List<String> statements) {}

  /**
   * Finds the rows with the oldest ends.
   *
   * @param fromEnd no row has a lower end. Without this bound, PostgreSQL would scan deleted rows
   *     that aren't vacuumed yet
   */
  public Step expireRows(Connection connection, long fromEnd, long throughEnd, int rowsMax)
      throws SQLException {
    Field<Integer> rowBytes = Queries.bytes(HISTORY.KEY).plus(HISTORY.VALUE_BYTES);
    List<Row> rows = new ArrayList<>();
    long[] bytes = {0};
    queries.fetch(
        connection,
        select(HISTORY.ID, HISTORY.END_REVISION, rowBytes)
            .from(HISTORY)
            .where(HISTORY.END_REVISION.between(fromEnd, throughEnd))
            .orderBy(HISTORY.END_REVISION)
            .limit(Math.min(rowsMax, History.ROWS_MAX)),
        row -> {
          if (bytes[0] < STEP_BYTES_MAX) {
            rows.add(new Row(row.getLong(1), row.getLong(2)));
            bytes[0] += row.getLong(3);
          }
        });
    if (rows.isEmpty()) {
      return new Step(0, 0, List.of());
    }
    long[] ids = rows.stream().mapToLong(Row::id).toArray();
    long lastEnd = rows.getLast().end();
    return new Step(
        ids.length,
        lastEnd,
        inlined(
            List.of(
                completeFrom(lastEnd),
                // Another instance may have deleted some of the rows while the first statement
                // waited.
                addBytes(total(rowBytes, HISTORY, in(HISTORY.ID, ids)).neg()),
                deleteFrom(HISTORY_VALUE).where(in(HISTORY_VALUE.ID, ids)),
                deleteFrom(HISTORY).where(in(HISTORY.ID, ids)))));
  }

  /**
   * Finds the times that have expired, and those that a wrong clock stored. The history then begins
   * at a revision with a time, so readers can report since when it is complete.
   */
  public Step expireTimes(Connection connection, long through, int timesMax) throws SQLException {
    // A revision's moment also applies to later revisions.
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
    long future = System.currentTimeMillis() + History.CLOCKS_DIFFER_MAX.toMillis();
    return new Step(
        old.size(),
        0,
        inlined(
            List.of(
                completeFrom(oldest),
                deleteFrom(MOMENT).where(MOMENT.REVISION.le(old.isEmpty() ? 0 : old.getLast())),
                update(MOMENT).set(MOMENT.TIME_MS, 0L).where(MOMENT.TIME_MS.gt(future)))));
  }

  /** Whether a column has one of these ids, which are inlined. */
  static Condition in(Field<Long> column, long[] ids) {
    return column.in(LongStream.of(ids).mapToObj(id -> inline(id)).toList());
  }
}
