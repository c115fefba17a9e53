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
 * The hashes of the most recent compactions (M-5). Each hash is computed before the compacted rows
 * are pruned, and is kept in memory, as in etcd.
 *
 * <p>Commits must be reported from the sequencer thread. All other methods are thread-safe.
 */
public final class CompactionHashes {
  /** The number of hashes to retain, which is the same as in etcd. */
  private static final int RETAINED_MAX = 10;

  /**
   * Compactions are hashed only while the store uses at most this many bytes. Hashing reads the
   * whole store: 64 MiB of 512-byte rows take about 0.3 s on one core, and kube-apiserver compacts
   * every five minutes. A larger store has no compaction hashes, like an etcd server after a
   * restart.
   */
  private static final long BYTES_MAX = 64L << 20;

  private static final Logger log = LoggerFactory.getLogger(CompactionHashes.class);

  private final KvHasher hasher;
  private final StoreSize size;
  private final LongTasks tasks;
  private final Runnable onHashed;

  /** The retained hashes, ordered by revision. */
  private final TreeSet<KvHash> hashes = new TreeSet<>(Comparator.comparingLong(KvHash::revision));

  /** The compact revision as of the latest commit. Only the sequencer thread uses this field. */
  private long compactRevision;

  private volatile long hashedTo;

  /**
   * Creates an empty set of hashes for a store that has just been loaded. The last compaction
   * before the load is not hashed.
   *
   * @param tasks runs the long-running queries
   * @param onHashed called when {@link #hashedTo} has advanced
   */
  public CompactionHashes(
      RevisionLog revisionLog,
      long compactRevision,
      StoreSize size,
      LongTasks tasks,
      Runnable onHashed) {
    this.hasher = new KvHasher(revisionLog);
    this.compactRevision = compactRevision;
    this.hashedTo = compactRevision;
    this.size = size;
    this.tasks = tasks;
    this.onHashed = onHashed;
  }

  /**
   * Returns the compact revision up to which rows may be pruned, because no pending hash needs
   * them.
   */
  public long hashedTo() {
    return hashedTo;
  }

  /**
   * Starts hashing if the commit contains a new compaction. Called for each commit, before the
   * pruner is notified.
   */
  public void committed(KeyIndexView view) {
    long previous = compactRevision;
    if (view.compactRevision() == previous) {
      return;
    }
    compactRevision = view.compactRevision();
    if (view.compactRevision() <= 0 || size.bytesInUse() > BYTES_MAX) {
      // A compaction at revision 0 is not hashed. Clients couldn't request that hash, because
      // revision 0 means the latest revision in HashKV.
      allowPruning(view);
      return;
    }
    try {
      tasks.executeFirst(() -> hash(view, previous));
    } catch (RejectedExecutionException e) {
      log.atDebug().log("skipped hashing a compaction because the reader threads are busy");
      allowPruning(view);
    }
  }

  /**
   * Skips hashing the compactions in a reloaded log, because their rows may already have been
   * pruned.
   */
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
    onHashed.run();
  }

  private synchronized void remember(KvHash hash) {
    hashes.add(hash);
    if (hashes.size() > RETAINED_MAX) {
      hashes.pollFirst();
    }
  }

  /** Returns the hash of the compaction at the given revision, if it is available. */
  synchronized Optional<KvHash> at(long revision) {
    return hashes.stream().filter(hash -> hash.revision() == revision).findFirst();
  }
}
