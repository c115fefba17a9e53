package dev.rowan.features.backup.snapshot;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.TempFile;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.features.backup.snapshot.bolt.BoltBucket;
import dev.rowan.features.backup.snapshot.bolt.BoltWriter;
import dev.rowan.proto.rowanpb.SnapshotScope;
import dev.rowan.store.model.RowChecksum;
import dev.rowan.store.model.StoreView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the rows from a scan of the log to a file in etcd's format. The file has the content that
 * etcd would have after the same writes and a finished compaction.
 *
 * <p>The scan sees one consistent state of the database, even while compaction and pruning continue
 * (T-4). Rows that compaction has made unreadable are omitted if the index view can identify them.
 * Any unreadable rows that remain matter only if the store has no live keys, because HashKV then
 * hashes all rows.
 */
final class SnapshotFile implements LogScans.ScanVisitor {
  /**
   * etcd 3.6 and 3.7 have the same schema, but 3.6 refuses to start with a file that is marked as
   * 3.7.
   */
  private static final ByteString FILE_VERSION = ByteString.copyFromUtf8("3.6.0");

  private final @Nullable StoreView view;
  private final Identity identity;
  private final TempFile temp;
  private final BoltWriter file;
  private final BoltBucket keys;

  /** The revision up to which the index view can tell which rows compaction has made unreadable. */
  private long prunedTo = -1;

  /**
   * The latest revision if it is also the compact revision and no row has been written for it yet;
   * otherwise 0.
   */
  private long revisionWithoutRow;

  private ExpectedRows expected = ExpectedRows.NONE;
  private @Nullable SnapshotScope scope;

  /**
   * Creates a snapshot file.
   *
   * @param view an index view that was published before the scan starts, or null to keep all rows
   */
  SnapshotFile(TempFile temp, @Nullable StoreView view, Identity identity) throws IOException {
    this.view = view;
    this.identity = identity;
    this.temp = temp;
    this.file = new BoltWriter(temp.channel());
    this.keys = this.file.bucket(EtcdBuckets.KEY);
  }

  /** Marks the file as partial, unless the scope is null. Such a file is always compacted. */
  void setScope(@Nullable SnapshotScope scope) {
    this.scope = scope;
  }

  @Override
  public boolean head(Head head) {
    unchecked(() -> writeSettings(head));
    if (view != null) {
      expected = ExpectedRows.of(view, head);
    }
    return true;
  }

  private void writeSettings(Head head) throws IOException {
    // etcd needs these buckets even if they are empty.
    for (SnapshotBucket kept : SnapshotBucket.values()) {
      file.bucket(kept.bucket);
    }
    file.bucket(EtcdBuckets.MEMBERS);
    file.bucket(EtcdBuckets.MEMBERS_REMOVED);
    file.bucket(EtcdBuckets.CLUSTER).put(EtcdBuckets.CLUSTER_VERSION, FILE_VERSION);
    BoltBucket meta = file.bucket(EtcdBuckets.META);
    meta.put(EtcdBuckets.CONF_STATE, confState());
    meta.put(EtcdBuckets.CONSISTENT_INDEX, number(head.position()));
    if (head.compactRevision() > 0) {
      ByteString compacted = new RevisionKey(head.compactRevision(), 0, false).encode();
      meta.put(EtcdBuckets.FINISHED_COMPACT, compacted);
      if (scope != null) {
        meta.put(EtcdBuckets.ROWAN_SCOPE, scope.toByteString());
      }
      meta.put(EtcdBuckets.SCHEDULED_COMPACT, compacted);
    }
    meta.put(EtcdBuckets.STORAGE_VERSION, FILE_VERSION);
    meta.put(EtcdBuckets.TERM, number(identity.term()));
    prunedTo = view == null ? -1 : Math.min(head.compactRevision(), view.revision());
    revisionWithoutRow = head.compactRevision() == head.revision() ? head.revision() : 0;
  }

  private ByteString confState() {
    String voter = Long.toUnsignedString(identity.memberId());
    return ByteString.copyFromUtf8("{\"voters\":[" + voter + "],\"auto_leave\":false}");
  }

  private static ByteString number(long number) {
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, number));
  }

  @Override
  public void meta(MetaRow row) {
    SnapshotBucket kept = SnapshotBucket.of(row.bucket());
    ByteString blob = row.blob();
    if (kept != null && blob != null) {
      unchecked(() -> file.bucket(kept.bucket).put(row.id(), kept.exported(row.id(), blob)));
    }
  }

  @Override
  public void row(LogRow row) {
    expected.row(row.id());
    if (!garbage(row)) {
      unchecked(() -> write(row));
    }
  }

  private void write(LogRow row) throws IOException {
    ByteString value = RowChecksum.stored(row).toByteString();
    keys.put(RevisionKey.of(row.id(), row.deleted()).encode(), value);
    temp.written(value.size());
    if (row.revision() == revisionWithoutRow) {
      revisionWithoutRow = 0;
    }
  }

  /** An operation that writes to the file. */
  private interface Write {
    void run() throws IOException;
  }

  /** Runs a write and wraps any IOException, because a visitor can't throw one. */
  private static void unchecked(Write write) {
    try {
      write.run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns whether the compaction made a row unreadable. Of the compacted rows, only each key's
   * latest put remains readable.
   */
  private boolean garbage(LogRow row) {
    if (view == null || row.revision() > prunedTo) {
      return false;
    }
    long visible = view.rowAt(row.key(), prunedTo);
    if (visible < 0) {
      return true;
    }
    // A deletion at the compact revision itself is retained for watches that start at that
    // revision.
    return row.deleted() ? visible != 0 || row.revision() < prunedTo : visible != row.id();
  }

  /**
   * Completes the file. A store that was restored with --bump-revision may have no row at its
   * latest revision. In that case an empty row is added, as in etcd, so that the next
   * --bump-revision starts from that revision.
   */
  void finish() throws IOException, LogException {
    expected.check();
    if (revisionWithoutRow > 0) {
      keys.put(new RevisionKey(revisionWithoutRow, 0, false).encode(), ByteString.EMPTY);
    }
    file.finish();
  }

  /** Checks that a scan returns the row of every key that is live in the index. Not thread-safe. */
  private static final class ExpectedRows {

    static final ExpectedRows NONE = new ExpectedRows(new long[0]);

    private final long[] ids;
    private int found;

    private ExpectedRows(long[] ids) {
      this.ids = ids;
    }

    /**
     * Returns the rows that a scan must contain.
     *
     * @param view an index view that was published before the scan started
     * @param head the head of the log, as seen by the scan
     */
    static ExpectedRows of(StoreView view, Head head) {
      if (head.compactRevision() > view.revision()) {
        // The store was compacted past the view, so another instance may have pruned the rows that
        // the view refers to.
        return NONE;
      }

      long last = RowId.last(head.revision());
      return new ExpectedRows(view.liveRows().filter(id -> id <= last).sorted().toArray());
    }

    /** Records a row ID from the scan. IDs must arrive in ascending order. */
    void row(long id) {
      if (found < ids.length && ids[found] == id) {
        found++;
      }
    }

    void check() throws LogException {
      if (found < ids.length) {
        String message =
            "the database did not return the row of a live key at revision "
                + RowId.revision(ids[found]);
        throw new LogException.Corrupt(message, null);
      }
    }
  }
}
