package dev.rowan.features.backup.snapshot;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.features.backup.snapshot.bolt.BoltReader;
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
 * has been compacted past the mirror's revision, or has a revision that is too large to apply from
 * its events. Not thread-safe.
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
 *
 * <p>A large revision is copied with all its rows, but the mirror is compacted up to it, even if
 * the source isn't. Other instances and the backup then start from the new state instead of reading
 * that revision.
 */
public final class SnapshotDelta {
  private final FileChannel content;
  private final long bytes;
  private final long afterRevision;
  private final long sourceCompactRevision;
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
      long sourceCompactRevision,
      long compactRevision,
      long revision,
      List<ByteString> deleted) {
    this.content = content;
    this.bytes = bytes;
    this.afterRevision = afterRevision;
    this.sourceCompactRevision = sourceCompactRevision;
    this.compactRevision = compactRevision;
    this.revision = revision;
    this.deleted = deleted;
  }

  /**
   * Compares a snapshot with a mirror. This method blocks.
   *
   * @param compactRevisionMin the revision up to which the mirror is compacted at least, which must
   *     be later than the mirror's
   * @param content the snapshot file, which ends with its SHA-256 and must stay open until the
   *     difference has been written
   * @param name the name of the file, for use in messages
   * @throws CommandException if the snapshot is damaged, or ends before that revision
   */
  public static SnapshotDelta between(
      StoreView copy, long compactRevisionMin, FileChannel content, String name)
      throws IOException, CommandException, LogException, Diverged {
    long bytes = Checksum.check(content, name, false);
    BoltReader file = BoltReader.of(content, bytes);
    long compacted = SnapshotHeader.read(file).compactRevision();
    var keys = new KeptKeys(copy, Math.max(compacted, copy.revision()));
    var rows = new RestoredHistory(compacted, keys::add);
    file.forEach(EtcdBuckets.KEY, rows);
    if (rows.revision() < compactRevisionMin) {
      throw new CommandException(name + " is older than revision " + compactRevisionMin);
    }
    List<ByteString> deleted = keys.deleted();
    return new SnapshotDelta(
        content,
        bytes,
        copy.revision(),
        compacted,
        Math.max(compacted, compactRevisionMin),
        rows.revision(),
        deleted);
  }

  /**
   * Determines which of the mirror's keys still have a row in the snapshot, up to the snapshot's
   * compact revision or the mirror's revision, whichever is later.
   */
  private static final class KeptKeys {
    /**
     * The limit for {@link #unknown}, because an uncompacted snapshot can contain more deleted keys
     * than fit in memory. Keys beyond it are checked by the comparison that follows each copy.
     */
    private static final int UNKNOWN_KEYS_MAX = 20_000;

    private final StoreView copy;
    private final long lastRevision;
    private final long[] liveIds;

    /** The mirror's keys that have a row in the snapshot, as indexes of {@link #liveIds}. */
    private final BitSet seen = new BitSet();

    /** Those whose last row so far is the mirror's row, or is later than the mirror's revision. */
    private final BitSet kept = new BitSet();

    /** The hash codes of the keys that the mirror lacks, although the snapshot has them so far. */
    private final Set<Integer> unknown = new HashSet<>();

    KeptKeys(StoreView copy, long lastRevision) {
      this.copy = copy;
      this.lastRevision = lastRevision;
      liveIds = copy.liveRows().sorted().toArray();
    }

    /**
     * Compares a row with the mirror. A mismatch doesn't prove divergence yet, because the source
     * may not have compacted the row, in which case a later row for the same key follows.
     */
    void add(LogRow row) {
      if (row.revision() > lastRevision) {
        return;
      }
      long live = copy.rowAt(row.key(), copy.revision());
      boolean later = row.revision() > copy.revision();
      if (live > 0) {
        int index = Arrays.binarySearch(liveIds, live);
        seen.set(index);
        kept.set(index, later || (!row.deleted() && RowId.revision(live) == row.revision()));
      } else if (later || row.deleted()) {
        unknown.remove(row.key().hashCode());
      } else if (unknown.size() < UNKNOWN_KEYS_MAX) {
        unknown.add(row.key().hashCode());
      }
    }

    List<ByteString> deleted() throws Diverged {
      // Without a gap, no compaction can explain why the snapshot lacks a key.
      int expected = lastRevision > copy.revision() ? seen.cardinality() : liveIds.length;
      int different = expected - kept.cardinality() + unknown.size();
      if (different > 0) {
        throw new Diverged(
            ("%s keys have different changes in the source and in the mirror up to "
                    + "revision %s")
                .formatted(different, copy.revision()));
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

  /** Returns the first revision after the gap, which may be empty. */
  public long untilRevision() {
    return Math.max(sourceCompactRevision, afterRevision + 1);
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
      file.forEach(EtcdBuckets.KEY, new RestoredHistory(sourceCompactRevision, target::add));
      target.addDeletionsBefore(RowId.first(sourceCompactRevision + 1));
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
