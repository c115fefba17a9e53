package dev.rowan.dialects;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the result of {@link CommitLog#rows(long[], long)} from one or more queries. Not thread
 * safe.
 */
public final class FoundRows {
  private final Positions positions;
  private final @Nullable LogRow[] found;
  private final long bytesMax;
  private long bytes;
  private boolean tooLarge;

  public FoundRows(long[] ids, long bytesMax) {
    this.positions = new Positions(ids);
    this.found = new @Nullable LogRow[ids.length];
    this.bytesMax = bytesMax;
  }

  /** Adds the rows of a query result, stopping when their total size exceeds the limit. */
  public void addAll(ResultSet result) throws SQLException {
    while (!tooLarge() && result.next()) {
      add(result);
    }
  }

  /** Adds the current row of a query result. */
  public void add(ResultSet result) throws SQLException {
    LogRow row = Columns.row(result);
    bytes += row.value().size();
    tooLarge |= bytes > bytesMax;
    positions.put(row, found);
  }

  /** Records that the database has omitted a value because it exceeds the limit. */
  public void markTooLarge() {
    tooLarge = true;
  }

  public boolean tooLarge() {
    return tooLarge;
  }

  /** Returns the total size of the values that have been added. */
  public long bytes() {
    return bytes;
  }

  /** Returns the rows in the order of the requested ids, or null if they exceed the size limit. */
  public @Nullable List<@Nullable LogRow> list() {
    return tooLarge() ? null : Arrays.asList(found);
  }

  /**
   * Maps ids to their positions in the requested list. A database returns rows in any order, and
   * this class restores the requested order. An id may occur several times. Immutable.
   */
  private static final class Positions {
    private final boolean ascending;
    private final int[] positionBySorted;
    private final long[] sorted;

    Positions(long[] ids) {
      ascending = ascending(ids);
      positionBySorted = ascending ? new int[0] : sortedPositions(ids);
      sorted = ascending ? ids : Arrays.stream(positionBySorted).mapToLong(i -> ids[i]).toArray();
    }

    private static boolean ascending(long[] ids) {
      for (int i = 1; i < ids.length; i++) {
        if (ids[i - 1] >= ids[i]) {
          return false;
        }
      }
      return true;
    }

    private static int[] sortedPositions(long[] ids) {
      Integer[] positions = new Integer[ids.length];
      Arrays.setAll(positions, i -> i);
      Arrays.sort(positions, (a, b) -> Long.compare(ids[a], ids[b]));
      return Arrays.stream(positions).mapToInt(Integer::intValue).toArray();
    }

    /** Stores a row at every position where its id was requested. */
    void put(LogRow row, @Nullable LogRow[] found) {
      int at = Arrays.binarySearch(sorted, row.id());
      if (ascending) {
        found[at] = row;
        return;
      }
      while (at > 0 && sorted[at - 1] == row.id()) {
        at--;
      }
      for (; at < sorted.length && sorted[at] == row.id(); at++) {
        found[positionBySorted[at]] = row;
      }
    }
  }
}
