package dev.rowan.store.maintenance;

import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.KvHash;
import dev.rowan.store.model.RowChecksum;
import java.util.Optional;

/**
 * Hashes the store (M-4, M-5). It reads every row once, from a single snapshot of the log, while
 * writes and pruning continue. It can be used from any thread that is allowed to block.
 *
 * <p>The key index determines which rows are included, so the hash doesn't depend on how many rows
 * have already been pruned. The store in the example below is compacted at revision 4. The hash at
 * revision 5 includes all rows after 4. It includes an older row only if that row is still the live
 * version of its key at 5.
 *
 * <pre>
 * revision   2     3     4     5       compacted at 4
 *            a=1   a=2   b=1   b=2
 * at 5             x           x       b=1 has been superseded at 5
 * at 4             x     x
 * </pre>
 */
public final class KvHasher {
  private static final KeyRange ALL = KeyRange.all();

  private final LogScans log;

  public KvHasher(LogScans log) {
    this.log = log;
  }

  /**
   * Hashes the keys up to the given revision, which must be readable in the view.
   *
   * @return the hash, or empty if the log has been compacted since the view was published, in which
   *     case the caller should retry with a newer view
   */
  public Optional<KvHash> hash(KeyIndexView view, long revision) throws LogException {
    Scan scan = scan(view, revision);
    log.scan(lastRowId(revision), scan);
    return scan.hash();
  }

  /**
   * Returns a scan visitor that hashes the rows up to the given revision, which must be readable in
   * the view.
   */
  public static Scan scan(KeyIndexView view, long revision) {
    boolean empty = view.count(ALL.from(), ALL.to(), Math.max(0, revision)) == 0;
    RetainedRows kept =
        new RetainedRows(view, view.compactRevision(), empty ? view.compactRevision() : revision);
    return new Scan(kept, view.compactRevision(), revision);
  }

  /**
   * Hashes the keys up to a compaction's revision, as they were before that compaction. The
   * previous compaction therefore determines which rows are included.
   *
   * @param view a view that includes the compaction, before any of its garbage has been pruned
   * @return the hash, or empty if another instance has already pruned some of that garbage
   */
  Optional<KvHash> hashCompaction(KeyIndexView view, long previousCompactRevision)
      throws LogException {
    long revision = view.compactRevision();
    long keptAt = keepsAny(view, revision) ? revision : previousCompactRevision;
    RetainedRows kept = new RetainedRows(view, previousCompactRevision, keptAt);
    Scan scan = new Scan(kept, Scan.ANY, revision);
    log.scan(lastRowId(revision), scan);
    return scan.rows == kept.count(revision) ? scan.hash() : Optional.empty();
  }

  /**
   * Returns whether any row survives a compaction. Live keys survive, as do deletions at the
   * compact revision.
   */
  private static boolean keepsAny(KeyIndexView view, long revision) {
    boolean[] deletion = {false};
    if (view.count(ALL.from(), ALL.to(), revision) == 0) {
      view.changes(
          ALL.from(),
          ALL.to(),
          revision,
          revision,
          (entry, id, deleted, previousId) -> deletion[0] |= deleted);
      return deletion[0];
    }
    return true;
  }

  /**
   * Returns the last row id of a revision. Returns -1 if the revision is negative, because etcd
   * then hashes nothing.
   */
  private static long lastRowId(long revision) {
    return revision < 0 ? -1 : RowId.last(revision);
  }

  /**
   * Computes a CRC-32C over all rows and meta rows, except the meta rows in the given bucket and
   * those that are used to detect lost commits ({@link RewindableLog#BUCKET}).
   */
  int hashAll(String excludedBucket) throws LogException {
    RowChecksum checksum = new RowChecksum();
    log.scan(
        Long.MAX_VALUE,
        new LogScans.ScanVisitor() {
          @Override
          public boolean head(Head head) {
            return true;
          }

          @Override
          public void meta(MetaRow row) {
            if (!row.bucket().equals(excludedBucket)
                && !row.bucket().equals(RewindableLog.BUCKET)) {
              checksum.add(row);
            }
          }

          @Override
          public void row(LogRow row) {
            checksum.add(row);
          }
        });
    return checksum.value();
  }

  /**
   * Determines which rows are included in a hash.
   *
   * @param compactRevision all rows after this revision are included
   * @param keptAt older rows are included only if they are visible at this revision
   */
  private record RetainedRows(KeyIndexView view, long compactRevision, long keptAt) {
    boolean contains(LogRow row) {
      if (row.revision() > compactRevision) {
        return true;
      }
      KeyEntry entry = view.get(row.key().toByteArray());
      return entry != null && entry.idAt(keptAt) == row.id();
    }

    /** Returns the number of included rows up to a revision, using only the index. */
    long count(long revision) {
      long[] count = {0};
      view.forEach(
          ALL.from(),
          ALL.to(),
          entry -> {
            long id = entry.idAt(keptAt);
            boolean old = id != 0 && RowId.revision(id) <= compactRevision;
            count[0] += entry.changesBetween(compactRevision, revision) + (old ? 1 : 0);
            return true;
          });
      return count[0];
    }
  }

  /** Hashes the rows from one scan of the log. Not thread-safe. */
  public static final class Scan implements LogScans.ScanVisitor {
    /** A sentinel that matches any compact revision of the log. */
    private static final long ANY = Long.MIN_VALUE;

    private final RowChecksum checksum = new RowChecksum();
    private final RetainedRows kept;
    private final long logCompactRevision;
    private final long revision;
    private boolean current;
    private long rows;

    private Scan(RetainedRows kept, long logCompactRevision, long revision) {
      this.kept = kept;
      this.logCompactRevision = logCompactRevision;
      this.revision = revision;
    }

    @Override
    public boolean head(Head head) {
      current = logCompactRevision == ANY || head.compactRevision() == logCompactRevision;
      return current;
    }

    @Override
    public void row(LogRow row) {
      if (kept.contains(row)) {
        checksum.add(row);
        rows++;
      }
    }

    /** Returns the hash, or empty if the log's compact revision differs from the view's. */
    public Optional<KvHash> hash() {
      return current
          ? Optional.of(new KvHash(checksum.value(), kept.compactRevision, revision))
          : Optional.empty();
    }
  }
}
