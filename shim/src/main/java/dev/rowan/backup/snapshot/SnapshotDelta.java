package dev.rowan.backup.snapshot;

import com.google.protobuf.ByteString;
import dev.rowan.backup.snapshot.bolt.BoltReader;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.store.model.StoreView;
import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;

/**
 * The difference between a mirror and a later snapshot of its source. It is needed when the source
 * has been compacted past the mirror's revision. Not thread-safe.
 *
 * <p>The snapshot's rows keep their revisions. Some deleted keys leave no trace in the snapshot
 * because of the compaction. Their deletions are assigned the first free row IDs in the gap between
 * the mirror's revision and the compact revision.
 *
 * <pre>
 * mirror at 5                a put at 2, b put at 3, c put at 4
 * snapshot, compacted at 20  a put at 2, c put at 12, b put at 21
 * difference                 b deleted at 6, c put at 12, b put at 21
 * </pre>
 */
public final class SnapshotDelta {
  private final FileChannel content;
  private final long bytes;
  private final long afterRevision;
  private final long compactRevision;
  private final long revision;
  private final List<ByteString> deleted;

  /**
   * Thrown if the snapshot comes from a different store than the mirror's source, or if the source
   * has been restored in the meantime.
   */
  public static final class Diverged extends Exception {
    private static final long serialVersionUID = 1;

    private Diverged(String message) {
      super(message);
    }
  }

  private SnapshotDelta(
      FileChannel content,
      long bytes,
      long afterRevision,
      long compactRevision,
      long revision,
      List<ByteString> deleted) {
    this.content = content;
    this.bytes = bytes;
    this.afterRevision = afterRevision;
    this.compactRevision = compactRevision;
    this.revision = revision;
    this.deleted = deleted;
  }

  /**
   * Compares a snapshot with a mirror. This method blocks.
   *
   * @param content the snapshot file, which ends with its SHA-256 and must stay open until the
   *     difference has been written
   * @param name the name of the file, for use in messages
   * @throws CommandException if the snapshot is damaged, or isn't compacted past the mirror's
   *     revision
   */
  public static SnapshotDelta between(StoreView copy, FileChannel content, String name)
      throws IOException, CommandException, LogException, Diverged {
    long bytes = Checksum.check(content, name, false);
    BoltReader file = BoltReader.of(content, bytes);
    long compactRevision = SnapshotHeader.read(file).compactRevision();
    if (compactRevision <= copy.revision()) {
      throw new CommandException(name + " is older than the compaction");
    }
    var keys = new KeptKeys(copy, compactRevision);
    var rows = new RestoredHistory(compactRevision, keys::add);
    file.forEach(EtcdBuckets.KEY, rows);
    return new SnapshotDelta(
        content, bytes, copy.revision(), compactRevision, rows.revision(), keys.deleted());
  }

  /**
   * Determines which of the mirror's keys still have a row in the snapshot, up to the compact
   * revision.
   */
  private static final class KeptKeys {
    private final StoreView copy;
    private final long compactRevision;
    private final long[] liveIds;
    private final BitSet kept = new BitSet();

    /**
     * The keys whose last row read from the snapshot differs from the mirror's row. Rows after the
     * mirror's revision don't count as differences.
     */
    private final Set<ByteString> differing = new HashSet<>();

    KeptKeys(StoreView copy, long compactRevision) {
      this.copy = copy;
      this.compactRevision = compactRevision;
      liveIds = copy.liveRows().sorted().toArray();
    }

    void add(LogRow row) {
      if (row.revision() > compactRevision) {
        return;
      }
      long live = copy.rowAt(row.key(), copy.revision());
      boolean later = row.revision() > copy.revision();
      boolean same = row.deleted() ? live <= 0 : live > 0 && RowId.revision(live) == row.revision();
      if (!later && !same) {
        // A mismatch doesn't prove divergence yet. The row may be left over from an unfinished
        // compaction, in which case a later row for the same key follows.
        differing.add(ByteString.copyFrom(row.key().toByteArray()));
        return;
      }
      differing.remove(row.key());
      if (live > 0) {
        kept.set(Arrays.binarySearch(liveIds, live));
      }
    }

    List<ByteString> deleted() throws Diverged {
      if (!differing.isEmpty()) {
        throw new Diverged(
            ("%d keys have different changes in the source and in the mirror up to "
                    + "revision %d")
                .formatted(differing.size(), copy.revision()));
      }
      List<ByteString> deleted = new ArrayList<>();
      copy.forEachKey((key, id) -> {
        if (!kept.get(Arrays.binarySearch(liveIds, id))) {
          deleted.add(key);
        }
      });
      return deleted;
    }
  }

  /** Returns the mirror's revision, after which the difference starts. */
  public long afterRevision() {
    return afterRevision;
  }

  /** Returns the snapshot's compact revision, which is the first revision after the gap. */
  public long compactRevision() {
    return compactRevision;
  }

  /** Returns the snapshot's latest revision. */
  public long revision() {
    return revision;
  }

  /**
   * Writes the rows and the snapshot's leases, and finishes the bulk load. This method blocks.
   *
   * @param more additional meta rows to store with them
   */
  public void write(BulkLoad bulkLoad, List<MetaRow> more) throws LogException {
    var target = new Writer(new RowBatcher(bulkLoad));
    try {
      BoltReader file = BoltReader.of(content, bytes);
      file.forEach(EtcdBuckets.KEY, new RestoredHistory(compactRevision, target::add));
      target.addDeletionsBefore(RowId.first(compactRevision + 1));
      // Meta rows are written last, because other instances have to wait for the locks on those
      // rows.
      SnapshotBucket leases = SnapshotBucket.LEASE;
      file.<LogException>forEach(
          leases.bucket, (key, value) -> target.batching.add(leases.row(key, value)));
    } catch (IOException e) {
      throw new LogException.Unavailable("reading the snapshot: " + FileErrors.describe(e), e);
    }
    for (MetaRow row : more) {
      target.batching.add(row);
    }
    target.batching.flush();
    var _ = bulkLoad.finish(revision, compactRevision, compactRevision);
  }

  /**
   * Writes the snapshot rows that are newer than the mirror's revision, merged with the deletions.
   */
  private final class Writer {
    private final RowBatcher batching;
    private final Iterator<ByteString> deletions = deleted.iterator();
    private long nextId = RowId.first(afterRevision + 1);

    Writer(RowBatcher batching) {
      this.batching = batching;
    }

    void add(LogRow row) throws LogException {
      if (row.revision() > afterRevision) {
        addDeletionsBefore(row.id());
        batching.add(row);
        nextId = row.id() + 1;
      }
    }

    void addDeletionsBefore(long id) throws LogException {
      while (nextId < id && deletions.hasNext()) {
        batching.add(new LogRow(nextId++, deletions.next(), ByteString.EMPTY, 0, 0, 0));
      }
    }
  }
}
