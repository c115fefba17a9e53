package dev.rowan.dialects;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the result of {@link CommitLog#rows(long[], long)} from queries. For one thread. */
public final class FoundRows {
  private final Places places;
  private final @Nullable LogRow[] found;
  private long bytesLeft;

  public FoundRows(long[] ids, long bytesMax) {
    this.places = new Places(ids);
    this.found = new @Nullable LogRow[ids.length];
    this.bytesLeft = bytesMax;
  }

  /** Takes the rows of a query, until they are too large. */
  public void take(ResultSet result) throws SQLException {
    while (!tooLarge() && result.next()) {
      LogRow row = Columns.row(result);
      bytesLeft -= row.value().size();
      places.put(row, found);
    }
  }

  public boolean tooLarge() {
    return bytesLeft < 0;
  }

  /** The rows in the order of their ids, or null if they are too large. */
  public @Nullable List<@Nullable LogRow> list() {
    return tooLarge() ? null : Arrays.asList(found);
  }
}
