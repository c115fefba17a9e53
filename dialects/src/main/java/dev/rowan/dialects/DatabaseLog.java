package dev.rowan.dialects;

import java.util.List;

/**
 * A log that writes directly to its database, and can therefore be bulk loaded and serve a mirror.
 * A quorum's log can't, because all of its writes must go through Raft.
 */
public interface DatabaseLog extends RevisionLog {
  /**
   * Starts a bulk load into a new, empty log. The appending thread calls this, and must not use the
   * log for anything else until the bulk load is closed.
   *
   * @throws LogException.Conflict if the log has already been appended to
   */
  default BulkLoad beginBulkLoad() throws LogException {
    Head fresh = head();
    fresh.checkFresh();
    return beginBulkLoadAfter(fresh);
  }

  /**
   * Like {@link #beginBulkLoad}, but appends newer revisions from a mirror's source to an existing
   * log. Revisions may be skipped, so readers may have to reload the log. An existing {@link
   * History} is preserved, and the timestamps of the new revisions are unknown.
   *
   * @throws LogException.Conflict if the head of the log isn't {@code base}
   */
  BulkLoad beginBulkLoadAfter(Head base) throws LogException;

  /**
   * Reads the current meta rows of one bucket, in no particular order. Unlike {@link
   * #changesSince}, this takes the same time however far the caller lags. Any thread may call it.
   *
   * @throws LogException.Rewound if the log is behind {@code known}
   */
  List<MetaRow> metaRows(Head known, String bucket) throws LogException;

  /**
   * Sets or clears the marker that identifies the store as a mirror ({@link Schema#MIRROR}). Unless
   * the log is shared, only the appending thread may call this.
   */
  void markMirror(boolean follows) throws LogException;
}
