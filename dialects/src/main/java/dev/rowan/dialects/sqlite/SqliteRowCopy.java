package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.History;
import dev.rowan.dialects.history.HistoryWrites;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;

/**
 * Copies rows from the log into the history, without commits. Not thread safe.
 *
 * <p>SQLite takes as long to compile the servers' statements, which hold their numbers, as to run
 * them. These statements are prepared, and take the rows as one JSON object of ids and ends.
 */
final class SqliteRowCopy {
  /** The size of a row that is in neither the log nor the history. */
  private static final long LOST = -1;

  private static final String JOINED = " JOIN log l ON l.id = CAST(j.key AS INTEGER)";
  private static final String FITS = "length(l.key) <= " + History.KEY_BYTES_MAX;
  private static final String KEPT = " FROM json_each(?) j CROSS" + JOINED + " WHERE " + FITS;

  /** A member's file may be a copy of the leader's, which has moved a row already. */
  private static final String SIZES =
      "SELECT CASE WHEN %s THEN length(l.key) + coalesce(length(l.value), 0)".formatted(FITS)
          + " WHEN l.id NOT NULL THEN 0"
          + " WHEN EXISTS (SELECT 1 FROM history WHERE id = CAST(j.key AS INTEGER)) THEN 0"
          + " ELSE %d END FROM json_each(?) j LEFT%s ORDER BY j.rowid".formatted(LOST, JOINED);

  /** OR FAIL needs no journal for the statement. An error ends the transaction anyway. */
  private static final String ADD_ROWS =
      "INSERT OR FAIL INTO history"
          + " (id, key, create_revision, version, lease, value_bytes, end_revision)"
          + " SELECT l.id, l.key, l.create_revision, l.version, l.lease,"
          + " coalesce(length(l.value), 0), j.atom"
          + KEPT;

  private static final String ADD_VALUES =
      "INSERT OR FAIL INTO history_value (id, value) SELECT l.id, l.value"
          + KEPT
          + " AND length(l.value) > 0";

  private final PreparedStatement sizes;
  private final PreparedStatement addRows;
  private final PreparedStatement addValues;

  /**
   * The result of a copy.
   *
   * @param count the rows that it has dealt with, which are the first ones
   * @param bytes of the copied keys and values
   * @param lostEnd as in {@link HistoryWrites.Part}
   */
  record Copied(int count, long bytes, long lostEnd) {}

  /** Prepares the statements, which are closed with the connection. */
  SqliteRowCopy(Connection connection) throws SQLException {
    sizes = connection.prepareStatement(SIZES);
    addRows = connection.prepareStatement(ADD_ROWS);
    addValues = connection.prepareStatement(ADD_VALUES);
  }

  /**
   * Copies the first rows, until it has {@link HistoryWrites#STEP_BYTES_MAX}.
   *
   * @param ends the end of each row; 0 for a row that isn't kept
   */
  Copied copy(long[] ids, long[] ends) throws SQLException {
    String all = json(ids, ends, ids.length);
    Copied part = measure(all, ends, ids.length);
    String rows = part.count == ids.length ? all : json(ids, ends, part.count);
    addRows.setString(1, rows);
    addRows.executeUpdate();
    addValues.setString(1, rows);
    addValues.executeUpdate();
    return part;
  }

  private Copied measure(String rows, long[] ends, int countMax) throws SQLException {
    int count = 0;
    long bytes = 0;
    long lostEnd = 0;
    sizes.setString(1, rows);
    try (ResultSet result = sizes.executeQuery()) {
      for (; count < countMax && bytes < HistoryWrites.STEP_BYTES_MAX; count++) {
        long size = ends[count] > 0 && result.next() ? result.getLong(1) : 0;
        if (size == LOST) {
          lostEnd = Math.max(lostEnd, ends[count]);
        } else {
          bytes += size;
        }
      }
    }
    return new Copied(count, bytes, lostEnd);
  }

  /** Writes those of the first rows that are kept, as in <code>{"8388608":4}</code>. */
  private static String json(long[] ids, long[] ends, int count) {
    StringBuilder json = new StringBuilder("{");
    for (int i = 0; i < count; i++) {
      if (ends[i] > 0) {
        json.append(json.length() == 1 ? "\"" : ",\"").append(ids[i]).append("\":").append(ends[i]);
      }
    }
    return json.append('}').toString();
  }
}
