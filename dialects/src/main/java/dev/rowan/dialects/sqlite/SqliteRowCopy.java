package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.History;
import dev.rowan.dialects.history.HistoryWrites;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;

/**
 * Copies rows from the log to the history, leaving commits to the caller. Not thread safe.
 *
 * <p>The SQL for database servers inlines numbers as literals, but SQLite would take as long to
 * compile that SQL as to run it. This class therefore uses prepared statements. The rows are passed
 * as a single JSON object that maps ids to end revisions.
 */
final class SqliteRowCopy {
  /** The size reported for a row that is in neither the log nor the history. */
  private static final long LOST = -1;

  private static final String JOINED = " JOIN log l ON l.id = CAST(j.key AS INTEGER)";
  private static final String FITS = "length(l.key) <= " + History.KEY_BYTES_MAX;
  private static final String KEPT = " FROM json_each(?) j CROSS" + JOINED + " WHERE " + FITS;

  /**
   * Selects the size of each row. A row may already be in the history, because a member's file may
   * be a copy of the leader's file.
   */
  private static final String SIZES =
      "SELECT CASE WHEN %s THEN length(l.key) + coalesce(length(l.value), 0)".formatted(FITS)
          + " WHEN l.id NOT NULL THEN 0"
          + " WHEN EXISTS (SELECT 1 FROM history WHERE id = CAST(j.key AS INTEGER)) THEN 0"
          + " ELSE %s END FROM json_each(?) j LEFT%s ORDER BY j.rowid".formatted(LOST, JOINED);

  /**
   * OR FAIL avoids the need for a statement journal. An error aborts the whole transaction anyway.
   */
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
   * @param count the number of rows processed, counted from the first
   * @param bytes the total size of the copied keys and values
   * @param lostEnd as in {@link HistoryWrites.Part}
   */
  record Copied(int count, long bytes, long lostEnd) {}

  /** Prepares the statements, which are closed together with the connection. */
  SqliteRowCopy(Connection connection) throws SQLException {
    sizes = connection.prepareStatement(SIZES);
    addRows = connection.prepareStatement(ADD_ROWS);
    addValues = connection.prepareStatement(ADD_VALUES);
  }

  /**
   * Copies rows, starting with the first, until their total size reaches {@link
   * HistoryWrites#STEP_BYTES_MAX}.
   *
   * @param ends the end revision of each row, or 0 for a row that isn't retained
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

  /**
   * Encodes the retained rows among the first {@code count} as JSON, such as <code>{"8388608":4}
   * </code>.
   */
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
