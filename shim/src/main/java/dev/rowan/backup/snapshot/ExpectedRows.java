package dev.rowan.backup.snapshot;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.store.model.StoreView;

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
  static ExpectedRows of(StoreView view, Head head) {
    if (head.compactRevision() > view.revision()) {
      // Another instance may have pruned the view's rows.
      return NONE;
    }

    long last = RowId.last(head.revision());
    return new ExpectedRows(view.liveRows().filter(id -> id <= last).sorted().toArray());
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
