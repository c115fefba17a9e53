package dev.rowan.store.maintenance;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.KvHash;
import java.util.Comparator;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The hashes of the last compactions (M-5). Each is computed before the compaction's garbage is
 * pruned, and kept in memory, as in etcd.
 *
 * <p>The sequencer's thread reports commits. Everything else is safe for any thread.
 */
public final class CompactionHashes {
  /** Number of hashes to keep. etcd's. */
  private static final int KEPT = 10;

  /**
   * Compactions of larger stores are not hashed, in bytes in use. Hashing reads the whole store: 64
   * MiB in rows of 512 B take about 0.3 s of one core, and kube-apiserver compacts every five
   * minutes. A larger store answers as an etcd that has restarted since the compaction.
   */
  private static final long BYTES_MAX = 64L << 20;

  private static final Logger log = LoggerFactory.getLogger(CompactionHashes.class);

  private final KvHasher hasher;
  private final StoreSize size;
  private final LongTasks tasks;
  private final Runnable hashed;

  /** By revision. */
  private final TreeSet<KvHash> hashes = new TreeSet<>(Comparator.comparingLong(KvHash::revision));

  /** Compact revision of the newest commit. Used by the sequencer's thread alone. */
  private long compactRevision;

  private volatile long hashedTo;

  /**
   * Creates an empty list for a store that was just loaded. Its last compaction is not hashed.
   *
   * @param tasks runs the long queries
   * @param hashed called when {@link #hashedTo} has grown
   */
  public CompactionHashes(
      RevisionLog revisionLog,
      long compactRevision,
      StoreSize size,
      LongTasks tasks,
      Runnable hashed) {
    this.hasher = new KvHasher(revisionLog);
    this.compactRevision = compactRevision;
    this.hashedTo = compactRevision;
    this.size = size;
    this.tasks = tasks;
    this.hashed = hashed;
  }

  /** The compact revision up to which rows may be pruned: no hash needs them. */
  public long hashedTo() {
    return hashedTo;
  }

  /** Receives each commit, before the pruner does. */
  public void committed(KeyIndexView view) {
    long previous = compactRevision;
    if (view.compactRevision() == previous) {
      return;
    }
    compactRevision = view.compactRevision();
    if (view.compactRevision() <= 0 || size.bytesInUse() > BYTES_MAX) {
      // A request with revision 0 wants the newest revision, not a compaction at 0.
      allowPruning(view);
      return;
    }
    try {
      tasks.executeFirst(() -> hash(view, previous));
    } catch (RejectedExecutionException e) {
      log.atDebug().log("the readers are busy; a compaction is not hashed");
      allowPruning(view);
    }
  }

  /** Skips compactions of a log that was loaded again: their garbage may be pruned already. */
  public void reloaded(KeyIndexView view) {
    compactRevision = view.compactRevision();
    allowPruning(view);
  }

  private void hash(KeyIndexView view, long previous) {
    try {
      hasher.hashCompaction(view, previous).ifPresent(this::remember);
    } catch (LogException e) {
      log.atDebug().setCause(e).log("a compaction could not be hashed");
    } finally {
      allowPruning(view);
    }
  }

  private void allowPruning(KeyIndexView view) {
    hashedTo = Math.max(hashedTo, view.compactRevision());
    hashed.run();
  }

  private synchronized void remember(KvHash hash) {
    hashes.add(hash);
    if (hashes.size() > KEPT) {
      hashes.pollFirst();
    }
  }

  /** Finds the hash of the compaction at a revision. */
  synchronized Optional<KvHash> at(long revision) {
    return hashes.stream().filter(hash -> hash.revision() == revision).findFirst();
  }
}
