package dev.rowan.dialects.history;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.History;
import dev.rowan.dialects.HourlyWarning;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The statements that write the history. They hold their numbers, so that a dialect may send them
 * to the server together with others of the same transaction.
 *
 * <p>Each transaction first updates the state, on which others then wait. Example, with a log that
 * was pruned up to revision 40 while nobody kept the rows, and compacted at 45:
 *
 * <pre>
 * complete_from 10, pruned_revision 30    before: the log was last pruned up to 30 by somebody who
 *                                         knew of the history
 * complete_from 45, pruned_revision 40    afterwards: what was pruned had ended at 45 at the latest
 * </pre>
 */
public final class HistoryWrites {
  /**
   * Follows an INSERT into {@code moment}, for a revision and its time. Stored times ascend,
   * whatever the clocks do.
   */
  public static final String MOMENT =
      " (revision, time_ms) SELECT ?, GREATEST(?, COALESCE(MAX(time_ms), 0)) FROM {moment}";

  /**
   * Follows an INSERT into {@code moment}, for the first revision whose time is unknown. It stores
   * the time 0, unless that holds already.
   */
  public static final String UNKNOWN_MOMENT =
      " (revision, time_ms) SELECT ?, 0"
          + " FROM (SELECT time_ms FROM {moment} ORDER BY revision DESC LIMIT 1) newest"
          + " WHERE newest.time_ms > 0";

  private static final String SETTLE =
      "UPDATE {history_state} SET complete_from = CASE WHEN pruned_revision < %1$s"
          + " THEN GREATEST(complete_from, %2$s) ELSE complete_from END,"
          + " pruned_revision = GREATEST(pruned_revision, %1$s, %3$d)";

  private static final String GAP =
      "UPDATE {history_state} SET complete_from = GREATEST(complete_from, %2$s),"
          + " pruned_revision = GREATEST(pruned_revision, %1$s, %3$d)"
          + " WHERE EXISTS (SELECT 1 FROM {log} WHERE id IN (%4$s))";

  private static final String LOST =
      "UPDATE {history_state} SET complete_from = GREATEST(complete_from, %d)";

  private static final String EXCLUDE =
      "UPDATE {history_state} SET excluded = ?, complete_from = GREATEST(complete_from, %s)";

  /** The rows to keep. An index takes no longer keys. */
  private static final String KEPT =
      " FROM {log} l WHERE l.id IN (%1$s) AND LENGTH(l.`key`) <= " + History.KEY_BYTES_MAX;

  private static final String ADD_BYTES =
      "UPDATE {history_state} SET bytes = bytes"
          + " + (SELECT COALESCE(SUM(LENGTH(l.`key`) + COALESCE(LENGTH(l.value), 0)), 0)"
          + KEPT
          + ")";

  private static final String ADD_ROWS =
      "INSERT INTO {history} (id, `key`, create_revision, version, lease, value_bytes, end_revision)"
          + " SELECT l.id, l.`key`, l.create_revision, l.version, l.lease,"
          + " COALESCE(LENGTH(l.value), 0), %2$s"
          + KEPT;

  private static final String ADD_VALUES =
      "INSERT INTO {history_value} (id, value) SELECT l.id, l.value"
          + KEPT
          + " AND LENGTH(l.value) > 0";

  private static final String LOCK = "UPDATE {history_state} SET bytes = bytes";

  private static final String OLDEST =
      "SELECT id, end_revision, LENGTH(`key`) + value_bytes FROM {history}"
          + " WHERE end_revision >= ? AND end_revision <= ? ORDER BY end_revision LIMIT ?";

  /** Another instance may have deleted some of the rows. */
  private static final String REMOVED =
      "UPDATE {history_state} SET complete_from = GREATEST(complete_from, %2$d), bytes = bytes"
          + " - (SELECT COALESCE(SUM(LENGTH(`key`) + value_bytes), 0) FROM {history}"
          + " WHERE id IN (%1$s))";

  /** The moment that holds for a revision. It holds for later ones too. */
  private static final String MOMENT_OF = "SELECT MAX(revision) FROM {moment} WHERE revision <= ?";

  private static final String OLD_MOMENTS =
      "SELECT revision FROM {moment} WHERE revision < ? ORDER BY revision LIMIT ?";

  /** Bytes after which a step takes no further row, whether it copies or deletes them. */
  public static final long STEP_BYTES_MAX = 8 << 20;

  /** Rows whose lengths one query reads. MySQL reads their whole values for that. */
  private static final int LENGTHS_MAX = 100;

  private static final HourlyWarning NO_SPACE = new HourlyWarning();
  private static final HourlyWarning OTHER_KEYS = new HourlyWarning();

  private static final Logger LOG = LoggerFactory.getLogger(HistoryWrites.class);

  private final UnaryOperator<String> sql;

  /**
   * @param sql translates a statement that has tables in braces and columns in backquotes
   */
  public HistoryWrites(UnaryOperator<String> sql) {
    this.sql = sql;
  }

  /**
   * How far the log is pruned and compacted before a transaction: numbers, or SQL that selects
   * them.
   */
  public record Log(String prunedRevision, String compactRevision) {}

  /**
   * Begins to keep rows. Notes what was pruned by an instance that didn't know of the history, and
   * which keys aren't kept.
   */
  public void begin(Connection connection, Log log, List<ByteString> excluded) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate(state(SETTLE, log, new long[0]));
    }
    // Keys that were excluded until now lack their earlier rows.
    boolean keepsMore =
        excludesMore(new HistoryReads(connection, sql).state().excluded(), excluded);
    String exclude = sql.apply(EXCLUDE).formatted(keepsMore ? log.compactRevision() : "0");
    try (PreparedStatement update = connection.prepareStatement(exclude)) {
      update.setString(
          1, excluded.stream().map(ByteString::toStringUtf8).collect(Collectors.joining("\n")));
      update.executeUpdate();
    }
  }

  /** Whether some prefixes exclude keys that others don't. */
  private static boolean excludesMore(List<ByteString> some, List<ByteString> others) {
    return some.stream().anyMatch(prefix -> others.stream().noneMatch(prefix::startsWith));
  }

  /**
   * Notes that rows are deleted from the log and not kept, unless another instance has moved them
   * already.
   */
  public List<String> gap(Log log, long[] ids) {
    // The second statement sees what the transaction has moved for which the first one waited.
    return ids.length == 0 ? List.of() : List.of(lock(), state(GAP, log, ids));
  }

  private String state(String statement, Log log, long[] ids) {
    long newest = RowId.newestRevision(ids);
    return sql.apply(statement)
        .formatted(log.prunedRevision(), log.compactRevision(), newest, list(ids));
  }

  /**
   * The part of some rows that one transaction copies without taking too long.
   *
   * @param count the number of rows, which are the first ones
   * @param lostEnd the newest end of rows that are in neither the log nor the history; 0 if there
   *     are none
   * @param gap whether another instance keeps keys that this one excludes, as while instances are
   *     restarted with other prefixes
   */
  public record Part(int count, long lostEnd, boolean gap) {}

  /**
   * Chooses the rows for the next transaction.
   *
   * @param excluded prefixes of keys whose rows this instance doesn't keep
   */
  public Part part(Connection connection, long[] ids, long[] ends, List<ByteString> excluded)
      throws SQLException {
    HistoryReads reads = new HistoryReads(connection, sql);
    int[] kept = IntStream.range(0, ids.length).filter(i -> ends[i] > 0).toArray();
    Map<Long, Long> missing = new HashMap<>();
    long bytes = 0;
    int next = 0;
    while (next < kept.length && bytes < STEP_BYTES_MAX) {
      int[] some = Arrays.copyOfRange(kept, next, Math.min(kept.length, next + LENGTHS_MAX));
      long[] someIds = Arrays.stream(some).mapToLong(i -> ids[i]).toArray();
      for (@Nullable BareRow row : reads.bareLogRows(someIds)) {
        if (bytes < STEP_BYTES_MAX) {
          int i = kept[next++];
          if (row == null) {
            missing.put(ids[i], ends[i]);
          } else {
            bytes += row.key().size() + row.valueBytes();
          }
        }
      }
    }
    boolean gap = kept.length < ids.length && excludesMore(excluded, reads.state().excluded());
    return new Part(next < kept.length ? kept[next] : ids.length, lostEnd(reads, missing), gap);
  }

  /** Another instance may have moved the missing rows, but an older version deletes them. */
  private static long lostEnd(HistoryReads reads, Map<Long, Long> missing) throws SQLException {
    if (!missing.isEmpty()) {
      missing.keySet().removeAll(reads.present(missing.keySet()));
    }
    return missing.values().stream().mapToLong(Long::longValue).max().orElse(0);
  }

  /**
   * Copies rows of the log into the history. Pruning has to follow in the same transaction.
   *
   * @param ids the rows of the part
   * @param ends the end of each row; 0 for a row that isn't kept
   */
  public List<String> keep(Log log, long[] ids, long[] ends, Part part) {
    List<String> statements = new ArrayList<>(settle(log, ids, part.lostEnd));
    long[] dropped =
        IntStream.range(0, ids.length).filter(i -> ends[i] == 0).mapToLong(i -> ids[i]).toArray();
    if (part.gap && dropped.length > 0) {
      if (OTHER_KEYS.due()) {
        LOG.warn(
            "another instance keeps keys that this one leaves out, so the history begins again."
                + " Start all instances with the same --history-exclude");
      }
      statements.add(state(GAP, log, dropped));
    }
    List<Row> kept =
        IntStream.range(0, ids.length)
            .filter(i -> ends[i] > 0)
            .mapToObj(i -> new Row(ids[i], ends[i]))
            .sorted(Comparator.comparingLong(Row::id))
            .toList();
    if (!kept.isEmpty()) {
      String some = list(kept.stream().mapToLong(Row::id).toArray());
      StringBuilder end = new StringBuilder();
      find(kept, end);
      statements.add(sql.apply(ADD_BYTES).formatted(some));
      statements.add(sql.apply(ADD_ROWS).formatted(some, end));
      statements.add(sql.apply(ADD_VALUES).formatted(some));
    }
    return statements;
  }

  /**
   * Notes that rows move into the history, and what was pruned before without being kept.
   *
   * @param lostEnd as in {@link Part}
   */
  public List<String> settle(Log log, long[] ids, long lostEnd) {
    String settle = state(SETTLE, log, ids);
    return lostEnd == 0 ? List.of(settle) : List.of(settle, sql.apply(LOST).formatted(lostEnd));
  }

  private record Row(long id, long end) {}

  /** Writes an expression for the end of a row, which the database finds in a few steps. */
  private static void find(List<Row> rows, StringBuilder end) {
    if (rows.size() == 1) {
      end.append(rows.getFirst().end());
      return;
    }
    int middle = rows.size() / 2;
    end.append("CASE WHEN l.id < ").append(rows.get(middle).id()).append(" THEN ");
    find(rows.subList(0, middle), end);
    end.append(" ELSE ");
    find(rows.subList(middle, rows.size()), end);
    end.append(" END");
  }

  /** Warns that rows are deleted because the database has no space for the history. */
  public static void warnOfNoSpace(LogException.Full e) {
    if (NO_SPACE.due()) {
      LOG.atWarn()
          .addKeyValue("error", e.getMessage())
          .log("the database has no space left for the history: compacted changes are lost");
    }
  }

  /** Makes others wait until the end of the transaction. */
  public String lock() {
    return sql.apply(LOCK);
  }

  /**
   * A step of {@link History#expire}.
   *
   * @param count the rows or times that it deletes
   * @param lastEnd the newest end of its rows; 0 if there are none
   * @param statements which do it, in one transaction
   */
  public record Step(int count, long lastEnd, List<String> statements) {}

  /**
   * Finds the rows with the oldest ends.
   *
   * @param fromEnd below this end there are none. PostgreSQL would step over the rows that are
   *     deleted but not vacuumed yet
   */
  public Step expireRows(Connection connection, long fromEnd, long throughEnd, int rowsMax)
      throws SQLException {
    List<Long> ids = new ArrayList<>();
    long lastEnd = 0;
    long bytes = 0;
    try (PreparedStatement select = connection.prepareStatement(sql.apply(OLDEST))) {
      select.setLong(1, fromEnd);
      select.setLong(2, throughEnd);
      select.setInt(3, Math.min(rowsMax, History.ROWS_MAX));
      try (ResultSet result = select.executeQuery()) {
        while (bytes < STEP_BYTES_MAX && result.next()) {
          ids.add(result.getLong(1));
          lastEnd = result.getLong(2);
          bytes += result.getLong(3);
        }
      }
    }
    if (ids.isEmpty()) {
      return new Step(0, 0, List.of());
    }
    String expired = list(ids.stream().mapToLong(Long::longValue).toArray());
    return new Step(
        ids.size(),
        lastEnd,
        List.of(
            lock(),
            sql.apply(REMOVED).formatted(expired, lastEnd),
            sql.apply("DELETE FROM {history_value} WHERE id IN (%s)").formatted(expired),
            sql.apply("DELETE FROM {history} WHERE id IN (%s)").formatted(expired)));
  }

  /**
   * Finds the times that aren't needed any more, and those that a wrong clock stored. The history
   * then begins with a time, so that everybody can learn since when it is complete.
   */
  public Step expireTimes(Connection connection, long through, int timesMax) throws SQLException {
    long oldest = new HistoryReads(connection, sql).number(MOMENT_OF, through);
    int count = 0;
    long last = 0;
    try (PreparedStatement select = connection.prepareStatement(sql.apply(OLD_MOMENTS))) {
      select.setLong(1, oldest);
      select.setInt(2, Math.min(timesMax, History.ROWS_MAX));
      try (ResultSet result = select.executeQuery()) {
        while (result.next()) {
          count++;
          last = result.getLong(1);
        }
      }
    }
    long future = System.currentTimeMillis() + History.CLOCKS_DIFFER_MAX.toMillis();
    return new Step(
        count,
        0,
        List.of(
            sql.apply(LOST).formatted(oldest),
            sql.apply("DELETE FROM {moment} WHERE revision <= %d").formatted(last),
            sql.apply("UPDATE {moment} SET time_ms = 0 WHERE time_ms > %d").formatted(future)));
  }

  /** Writes numbers as SQL lists them. */
  static String list(long[] numbers) {
    return LongStream.of(numbers).mapToObj(Long::toString).collect(Collectors.joining(","));
  }
}
