package dev.rowan.dialects.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.Columns;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The queries that read the history, on a connection in autocommit. They are the same for every
 * database. With a million rows in the history, each takes less than 0.3 s. Not thread safe.
 */
public final class HistoryReads {
  /**
   * Changes in a range of keys that are sorted by id. If there are more, it is quicker to look at
   * all changes from the newest on, until enough of them are in the range.
   */
  private static final int SORTED_MAX = 10_000;

  /** Rows or times that one query looks for one by one. SQLite allows 1,000 conditions. */
  private static final int TOGETHER = 250;

  private static final String COLUMNS = "id, `key`, create_revision, version, lease, ";

  private static final String ROWS =
      "SELECT " + COLUMNS + "value_bytes, end_revision FROM {history} WHERE ";

  private static final String STATE = " AND end_revision > ? AND id <= ? ORDER BY `key`";

  /** An expression in place of a column keeps a database from choosing the column's index. */
  private static final String UNINDEXED_ID = "id + 0";

  private static final String UNINDEXED_KEY = "SUBSTR(`key`, 1)";

  /** Whether a key contains some bytes. SQLite has another function for it. */
  public static final String CONTAINS = "POSITION(? IN `key`) > 0";

  private static final String SEARCH_END =
      "SELECT id, `key` FROM {history} WHERE %s LIMIT 1 OFFSET " + (History.SEARCHED_MAX - 1);

  private static final String COUNT =
      "SELECT COUNT(*) FROM (SELECT 1 AS one FROM {history} WHERE %s LIMIT " + SORTED_MAX + ") n";

  private static final String REPLACED = "(`key` = ? AND end_revision = ? AND id < ?)";

  private static final String WITH_VALUES =
      "SELECT h.id, h.`key`, h.create_revision, h.version, h.lease, v.value"
          + " FROM {history} h LEFT JOIN {history_value} v ON v.id = h.id WHERE h.id IN (%s)";

  private static final String IN_LOG =
      "SELECT " + COLUMNS + "COALESCE(LENGTH(value), 0) FROM {log} WHERE id IN (%s)";

  private static final String PRESENT = "SELECT id FROM {history} WHERE id IN (%s)";

  private static final String TIME_OF =
      "(SELECT time_ms FROM {moment} WHERE revision <= ? ORDER BY revision DESC LIMIT 1)";

  /**
   * The revision before the next moment, or the newest one. One query, because a write between two
   * would come into the answer.
   */
  private static final String REVISION_AT =
      "SELECT COALESCE((SELECT MIN(revision) - 1 FROM {moment} WHERE revision > m.revision),"
          + " (SELECT revision FROM {head} ORDER BY position DESC LIMIT 1))"
          + " FROM (SELECT revision FROM {moment} WHERE time_ms > 0 AND time_ms <= ?"
          + " ORDER BY time_ms DESC, revision DESC LIMIT 1) m";

  private final Connection connection;
  private final UnaryOperator<String> sql;

  /**
   * @param sql translates a statement that has tables in braces and columns in backquotes
   */
  public HistoryReads(Connection connection, UnaryOperator<String> sql) {
    this.connection = connection;
    this.sql = sql;
  }

  private interface RowReader {
    void take(ResultSet row) throws SQLException;
  }

  private void select(String statement, List<Object> values, RowReader reader) throws SQLException {
    try (PreparedStatement select = connection.prepareStatement(statement)) {
      for (int i = 0; i < values.size(); i++) {
        if (values.get(i) instanceof ByteString bytes) {
          select.setBytes(i + 1, bytes.toByteArray());
        } else {
          select.setLong(i + 1, (Long) values.get(i));
        }
      }
      try (ResultSet result = select.executeQuery()) {
        while (result.next()) {
          reader.take(result);
        }
      }
    }
  }

  /** Returns the result of a query for one number; -1 if there is none. */
  long number(String query, Object... values) throws SQLException {
    long[] found = {-1};
    select(sql.apply(query), List.of(values), row -> found[0] = row.getLong(1));
    return found[0];
  }

  private static BareRow bareRow(ResultSet row) throws SQLException {
    return new BareRow(
        row.getLong(1),
        UnsafeByteOperations.unsafeWrap(row.getBytes(2)),
        row.getLong(3),
        row.getLong(4),
        row.getLong(5),
        row.getInt(6));
  }

  /** Reads what {@link History#state} returns. */
  public History.State state() throws SQLException {
    List<History.State> found = new ArrayList<>();
    select(
        sql.apply("SELECT complete_from, bytes, excluded FROM {history_state}"),
        List.of(),
        row ->
            found.add(
                new History.State(
                    row.getLong(1),
                    row.getLong(2),
                    row.getString(3).lines().map(ByteString::copyFromUtf8).toList())));
    return found.getFirst();
  }

  /** Reads what {@link History#at} returns. */
  public History.Page at(long revision, History.Keys keys, int rowsMax) throws SQLException {
    History.Place end =
        searchEnd(keys, range(keys.to()) + " ORDER BY `key`", range(keys.from(), keys.to()));
    ByteString to = end == null ? keys.to() : end.nextKey();
    List<Object> values = range(keys.from(), to, revision, RowId.last(revision));
    return page(keys, range(to) + STATE, values, rowsMax, end);
  }

  /** Reads what {@link History#changes} returns. */
  public History.Page changes(
      long afterId, long beforeId, History.Keys keys, boolean deletionsOnly, int rowsMax)
      throws SQLException {
    String range = range(keys.to());
    if (number(COUNT.formatted(range), range(keys.from(), keys.to()).toArray()) < SORTED_MAX) {
      List<Object> values = range(keys.from(), keys.to(), beforeId, afterId);
      return page(
          keys, range + " AND " + newest(UNINDEXED_ID, deletionsOnly), values, rowsMax, null);
    }
    String newest = newest("id", deletionsOnly);
    History.Place last = searchEnd(keys, newest, List.of(beforeId, afterId));
    // That row may be outside of the range, so its key isn't passed on.
    long firstId = last == null ? 0 : RowId.first(RowId.revision(last.id()));
    History.Place end = firstId > afterId ? new History.Place(firstId, ByteString.EMPTY) : null;
    List<Object> values = range(keys.from(), keys.to(), beforeId, Math.max(afterId, firstId - 1));
    String rows = range.replace("`key`", UNINDEXED_KEY) + " AND " + newest;
    return page(keys, rows, values, rowsMax, end);
  }

  /** The condition and the order of changes between two ids. */
  private static String newest(String id, boolean deletionsOnly) {
    return "%1$s < ? AND %1$s > ?%2$s ORDER BY %1$s DESC"
        .formatted(id, deletionsOnly ? " AND version = 0" : "");
  }

  /**
   * Finds the last row that a search looks at, so that its time has a limit.
   *
   * @param rows a condition and an order
   * @return null if the search may look at all rows
   */
  private History.@Nullable Place searchEnd(History.Keys keys, String rows, List<Object> values)
      throws SQLException {
    List<History.Place> found = new ArrayList<>();
    if (!keys.containing().isEmpty()) {
      select(
          sql.apply(SEARCH_END.formatted(rows)),
          values,
          row ->
              found.add(new History.Place(row.getLong(1), ByteString.copyFrom(row.getBytes(2)))));
    }
    return found.isEmpty() ? null : found.getFirst();
  }

  /**
   * Reads the first rows whose keys contain what is asked for.
   *
   * @param rows a condition and an order
   * @param end where the condition ends the search; null if no row follows
   */
  private History.Page page(
      History.Keys keys, String rows, List<Object> values, int rowsMax, History.@Nullable Place end)
      throws SQLException {
    boolean search = !keys.containing().isEmpty();
    List<Object> all = new ArrayList<>(search ? List.of(keys.containing()) : List.of());
    all.addAll(values);
    all.add((long) rowsMax);
    List<BareRow> found = new ArrayList<>();
    select(
        sql.apply(ROWS + (search ? CONTAINS + " AND " : "") + rows + " LIMIT ?"),
        all,
        row -> found.add(bareRow(row)));
    return found.size() < rowsMax
        ? new History.Page(found, end)
        : new History.Page(found, new History.Place(found.getLast().id(), found.getLast().key()));
  }

  private static String range(@Nullable ByteString to) {
    return to == null ? "`key` >= ?" : "`key` >= ? AND `key` < ?";
  }

  /** The values of {@link #range(ByteString)}, and others that follow. */
  private static List<Object> range(ByteString from, @Nullable ByteString to, Object... others) {
    List<Object> values = new ArrayList<>();
    values.add(from);
    if (to != null) {
      values.add(to);
    }
    values.addAll(Arrays.asList(others));
    return values;
  }

  /** A row's end: the revision at which its key changed. */
  private record End(ByteString key, long revision) {}

  /** Reads what {@link History#before} returns. */
  public List<@Nullable BareRow> before(List<ByteString> keys, long[] beforeIds)
      throws SQLException {
    Map<End, BareRow> rows = new HashMap<>();
    for (int from = 0; from < beforeIds.length; from += TOGETHER) {
      int to = Math.min(beforeIds.length, from + TOGETHER);
      List<Object> values = new ArrayList<>();
      for (int i = from; i < to; i++) {
        values.addAll(List.of(keys.get(i), RowId.revision(beforeIds[i]), beforeIds[i]));
      }
      select(
          sql.apply(ROWS + repeat(REPLACED, " OR ", to - from)),
          values,
          row -> rows.put(new End(bareRow(row).key(), row.getLong(7)), bareRow(row)));
    }
    List<@Nullable BareRow> found = new ArrayList<>();
    for (int i = 0; i < beforeIds.length; i++) {
      found.add(rows.get(new End(keys.get(i), RowId.revision(beforeIds[i]))));
    }
    return found;
  }

  private static String repeat(String part, String between, int times) {
    return part + (between + part).repeat(times - 1);
  }

  private interface Column<T> {
    T of(ResultSet row) throws SQLException;
  }

  /** Reads rows by id, in the order of the ids; null for missing ones. */
  private <T> List<@Nullable T> byId(String statement, long[] ids, Column<T> column)
      throws SQLException {
    Map<Long, T> rows = new HashMap<>();
    for (int from = 0; from < ids.length; from += History.ROWS_MAX) {
      long[] some = Arrays.copyOfRange(ids, from, Math.min(ids.length, from + History.ROWS_MAX));
      select(
          sql.apply(statement).formatted(HistoryWrites.list(some)),
          List.of(),
          row -> rows.put(row.getLong(1), column.of(row)));
    }
    List<@Nullable T> found = new ArrayList<>();
    for (long id : ids) {
      found.add(rows.get(id));
    }
    return found;
  }

  /** Reads what {@link History#rows} returns. */
  public List<@Nullable LogRow> rows(long[] ids) throws SQLException {
    return byId(WITH_VALUES, ids, Columns::row);
  }

  /** Returns those of these rows that the history has. */
  Set<Long> present(Set<Long> ids) throws SQLException {
    Set<Long> found = new HashSet<>();
    String some = HistoryWrites.list(ids.stream().mapToLong(Long::longValue).toArray());
    select(sql.apply(PRESENT).formatted(some), List.of(), row -> found.add(row.getLong(1)));
    return found;
  }

  /** Reads what {@link RevisionLog#bareRows} returns. */
  public List<@Nullable BareRow> bareLogRows(long[] ids) throws SQLException {
    return byId(IN_LOG, ids, HistoryReads::bareRow);
  }

  /** Reads what {@link History#times} returns. */
  public long[] times(long[] revisions) throws SQLException {
    long[] times = new long[revisions.length];
    for (int from = 0; from < revisions.length; from += TOGETHER) {
      int first = from;
      int count = Math.min(revisions.length - from, TOGETHER);
      select(
          sql.apply("SELECT " + repeat(TIME_OF, ", ", count)),
          Arrays.stream(revisions, from, from + count).boxed().collect(Collectors.toList()),
          row -> {
            for (int i = 0; i < count; i++) {
              times[first + i] = row.getLong(i + 1);
            }
          });
    }
    return times;
  }

  /** Reads what {@link History#revisionAt} returns. */
  public long revisionAt(Instant time) throws SQLException {
    return Math.max(0, number(REVISION_AT, time.toEpochMilli()));
  }
}
