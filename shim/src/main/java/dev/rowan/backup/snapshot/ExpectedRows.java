package dev.rowan.backup.snapshot;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.store.index.KeyIndexView;
import java.util.stream.LongStream;

/** Checks that a scan has the row of each key that is live in the index. Not thread safe. */
final class ExpectedRows {

  static final ExpectedRows NONE = new ExpectedRows(new long[0]);

  private final long[] ids;
  private int found;

  private ExpectedRows(long[] ids) {
    this.ids = ids;
  }

  /**
   * @param view published before the scan began
   * @param head of the scan
   */
  static ExpectedRows of(KeyIndexView view, Head head) {
    if (head.compactRevision() > view.revision()) {
      // Another instance may have pruned the view's rows.
      return NONE;
    }
    LongStream.Builder ids = LongStream.builder();
    view.forEachLive(
        new byte[0],
        null,
        (entry, id) -> {
          ids.add(id);
          return true;
        });
    long last = RowId.last(head.revision());
    return new ExpectedRows(ids.build().filter(id -> id <= last).sorted().toArray());
  }

  /** Takes the ids of the scan, which ascend. */
  void row(long id) {
    if (found < ids.length && ids[found] == id) {
      found++;
    }
  }

  void check() throws LogException {
    if (found < ids.length) {
      String message =
          "the database did not return the row of a live key, of revision "
              + RowId.revision(ids[found]);
      throw new LogException.Corrupt(message, null);
    }
  }
}
