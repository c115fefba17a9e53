package dev.rowan.store;

import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.LogRow;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.support.Units;
import org.jspecify.annotations.Nullable;

/**
 * Predicts whether a store would accept writes after an import of current keys. Used by one thread.
 */
public final class ImportSize {
  /** The fraction of the quota or the index's heap from which the fair policy refuses writes. */
  private static final double NEARLY_FULL = 0.8;

  /**
   * The alarm policy counts the database's pages, and a row of just over half a page fills a whole
   * one.
   */
  private static final int PAGE_FACTOR = 2;

  private long rowBytes;
  private long heapBytes;

  public void add(LogRow row) {
    rowBytes += KeyEntry.rowBytes(row.key().size(), row.value().size());
    heapBytes += KeyEntry.heapBytes(row.key().size(), row.leaseId() != 0, 1);
  }

  /** Returns what the rows count towards a prefix's limit. */
  public long rowBytes() {
    return rowBytes;
  }

  public long heapBytes() {
    return heapBytes;
  }

  /** Returns which limit is too low and a setting that fits, or null if the keys fit. */
  public @Nullable String shortage(StoreConfig config, MemoryPool memory) {
    boolean fair = config.quotaPolicy().fair();
    long bytes = fair ? rowBytes : PAGE_FACTOR * rowBytes;
    if (config.quota() > 0 && bytes >= NEARLY_FULL * config.quota()) {
      return ("the keys need up to %s, so a store with a quota of %s would refuse writes. Set"
              + " ETCD_QUOTA_BACKEND_BYTES=%sMiB")
          .formatted(Units.size(bytes), Units.size(config.quota()), roomyMib(bytes));
    }
    if (heapBytes >= NEARLY_FULL * memory.indexBytesMax()) {
      return ("the keys need %s of heap for their index, but it may use only %s, so the store would"
              + " refuse writes. Give Rowan %s MiB more memory")
          .formatted(
              Units.size(heapBytes),
              Units.size(memory.indexBytesMax()),
              // The index gets at least a quarter of any additional memory.
              4 * roomyMib(heapBytes));
    }
    return null;
  }

  /** Returns twice the size in MiB, which leaves room for old revisions and for growth. */
  private static long roomyMib(long bytes) {
    return Math.ceilDiv(2 * bytes, 1 << 20);
  }
}
