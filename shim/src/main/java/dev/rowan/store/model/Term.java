package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.MetaRow;
import org.jspecify.annotations.Nullable;

/**
 * The stored part of the term in response headers, which never falls (C-6). Clients such as Patroni
 * refuse a server whose term is below one that they have seen under the same cluster ID. Changed
 * only by the sequencer's thread, and readable from any thread.
 */
public final class Term {
  public static final String BUCKET = "term";

  /** The term of a new store, as in etcd. */
  public static final long FIRST = 2;

  public static final ByteString ID = ByteString.copyFromUtf8("newest");

  private volatile long value;

  /** Returns the highest term so far, or 0 if the store has never had one. */
  public long value() {
    return value;
  }

  /** Raises the term, unless it is already higher. */
  public void raiseTo(long term) {
    value = Math.max(value, term);
  }

  /** Returns the term in a row, or 0 if there is no row. */
  public static long of(@Nullable MetaRow row) {
    ByteString blob = row == null ? null : row.blob();
    return blob == null ? 0 : Long.parseLong(blob.toStringUtf8());
  }

  public static MetaRow row(long term) {
    return new MetaRow(BUCKET, ID, ByteString.copyFromUtf8(Long.toString(term)));
  }

  /**
   * Returns the row for a store that continues from an earlier state at a raised revision. The
   * terms that clients have seen since that state are unknown, but terms rise far more slowly than
   * the skipped revisions could have, so the new revision exceeds them all.
   */
  public static MetaRow rowAfterSkip(long stored, long revision) {
    return row(Math.max(stored, revision));
  }
}
