package dev.rowan.store.apply;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.mvccpb.KeyValue;
import java.util.Arrays;

/**
 * Fetches the rows of all queued small reads into the value cache with one query, which costs
 * little more than a query for one of them. Thread-safe.
 */
public final class ReadAhead {
  private static final int ROWS_MAX = 128;

  /** The cache keeps new rows for certain only in this fraction of its space. */
  private static final int CACHE_FRACTION = 100;

  private final ValueCache values;

  @GuardedBy("this")
  private RowRefs expected = new RowRefs();

  public ReadAhead(ValueCache values) {
    this.values = values;
  }

  /** Notes the rows of a read that is about to be queued, if there is room. Doesn't block. */
  public synchronized void expect(RowRefs refs) {
    if (expected.count() + refs.count() <= ROWS_MAX
        && values.couldHold(CACHE_FRACTION * (expected.heapBytes() + refs.heapBytes()))) {
      expected.addAll(refs);
    }
  }

  /** Fetches the expected rows, unless there is only one. Called when a queued read starts. */
  public void fetch() throws LogException {
    long[] ids = take();
    if (ids.length > 1) {
      Arrays.sort(ids);
      var _ = values.read(ids, new KeyValue[ids.length], Long.MAX_VALUE);
    }
  }

  private synchronized long[] take() {
    long[] ids = expected.ids();
    expected = new RowRefs();
    return ids;
  }
}
