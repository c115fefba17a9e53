package dev.rowan.dialects.history;

import dev.rowan.dialects.sql.Sql;
import org.jspecify.annotations.Nullable;

/**
 * Creates a log's {@link HistoryWrites} on first use, because creating it loads jOOQ. Thread safe.
 */
public final class LazyWrites {
  private final Sql sql;
  private @Nullable HistoryWrites writes;

  public LazyWrites(Sql sql) {
    this.sql = sql;
  }

  public synchronized HistoryWrites get() {
    if (writes == null) {
      writes = new HistoryWrites(sql);
    }
    return writes;
  }
}
