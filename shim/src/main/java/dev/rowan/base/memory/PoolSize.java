package dev.rowan.base.memory;

import dev.rowan.support.Memory;

/**
 * The memory that a {@link MemoryPool} manages, which is what the JVM leaves of a container that is
 * twice as large as the heap.
 *
 * <pre>
 * 512 MiB   heap 256    16 classes and threads' objects, 32 room for the collector, 208 pool
 *           rest 256   112 JVM and database driver, 48 the allocators' overhead, 96 pool
 * </pre>
 *
 * @param cacheBytes the limit for cached values, a quarter of which is off the heap
 */
public record PoolSize(long heapBytes, long offHeapBytes, long cacheBytes) {

  /** Large enough for the working set of a cluster with a few hundred nodes. */
  private static final long CACHE_BYTES_MAX = 128L << 20;

  private static final long SMALL_CACHE_BYTES_MAX = 16L << 20;

  /** The heap for the objects and buffers of each feature. */
  private static final long FEATURE_BYTES = 4L << 20;

  /** A member keeps its recent batches, Raft's newest files, and copies of entries in transit. */
  public static final int FEATURES_OF_A_QUORUM = 5;

  /** The accounts' smallest minimums, and an index of 25,000 keys. */
  private static final long HEAP_BYTES_MIN = 14L << 20;

  /** The server's own objects, the young generation, and the copies of one large value. */
  private static final long SMALL_OWN_HEAP_BYTES_MIN = 16L << 20;

  private static final long NETWORK_BYTES_MIN = 20L << 20;

  /**
   * Returns the size for a server that has the JVM to itself.
   *
   * @param features how many of these it uses: a backup, a history, a database server. A quorum
   *     counts as {@link #FEATURES_OF_A_QUORUM}
   */
  public static PoolSize ofProcess(int features) {
    return of(Memory.HEAP_BYTES, Memory.isSmallProfile(), features);
  }

  static PoolSize of(long heap, boolean smallProfile, int features) {
    long ownHeap =
        smallProfile
            ? Math.max(SMALL_OWN_HEAP_BYTES_MIN, (10L << 20) + heap / 16)
            : (16L << 20) + heap / 8;
    long ownOffHeap = smallProfile ? 64L << 20 : (96L << 20) + heap / 16;
    long cache =
        smallProfile
            ? Math.min(SMALL_CACHE_BYTES_MAX, heap / 12)
            : Math.min(CACHE_BYTES_MAX, heap / 4);
    return new PoolSize(
        Math.max(HEAP_BYTES_MIN, heap - ownHeap - features * FEATURE_BYTES),
        Math.max(NETWORK_BYTES_MIN + cache / 2, (heap - ownOffHeap) * 2 / 3),
        cache);
  }

  public PoolSize withCacheBytes(long bytes) {
    return new PoolSize(heapBytes, offHeapBytes, bytes);
  }

  /** Returns the size of each of the two rings off the heap. */
  public long ringBytes() {
    return cacheBytes / 4;
  }
}
