package dev.rowan.store.host;

/**
 * The bytes of heap that one store may use, besides its key index.
 *
 * @param cacheBytes values in memory. A quarter of them lies outside the heap
 * @param queueBytes writes that wait for a commit. As many bytes of events may wait for watchers
 * @param responseBytes all responses that are being made
 * @param manifestBytes the objects of all manifests that clients are reading
 */
public record MemoryBudget(
    long cacheBytes, long queueBytes, long responseBytes, long manifestBytes) {
  /**
   * Enough for the working set of a cluster of some hundred nodes. A value that isn't in memory
   * costs a read of some microseconds.
   */
  private static final long CACHE_BYTES_MAX = 128L << 20;

  /** 40 requests of the greatest size that a client may send by default. */
  private static final long QUEUE_BYTES_MAX = 64L << 20;

  private static final long MANIFEST_BYTES_MAX = 128L << 20;

  /** Bytes of the cache in the small profile, which may also have a large heap. */
  private static final long SMALL_CACHE_BYTES_MAX = 16L << 20;

  /** Heap that a small store needs besides its responses. */
  private static final long RESERVED_BYTES = 18L << 20;

  /** Whether the launcher has chosen the small profile. */
  public static boolean isSmallProfile() {
    return "small".equals(System.getProperty("rowan.profile"));
  }

  /**
   * The budget of a store that has the JVM's heap to itself. Responses get at most half of it, up
   * to gRPC's largest message: the port would cut a connection that holds more.
   */
  public static MemoryBudget ofHeap() {
    long heap = Runtime.getRuntime().maxMemory();
    boolean small = isSmallProfile();
    return new MemoryBudget(
        small ? Math.min(SMALL_CACHE_BYTES_MAX, heap / 12) : Math.min(CACHE_BYTES_MAX, heap / 4),
        small ? Math.min(QUEUE_BYTES_MAX, heap / 6) : QUEUE_BYTES_MAX,
        Math.min(Integer.MAX_VALUE, Math.clamp(heap - RESERVED_BYTES, heap / 4, heap / 2)),
        Math.min(MANIFEST_BYTES_MAX, heap / 4));
  }

  /**
   * Bytes of the batches that an instance keeps for a database's failover: at most 32 MiB. Most of
   * their values are in the cache too.
   */
  public long replayBytes() {
    return cacheBytes / 4;
  }

  /** The equal share of one among so many stores. */
  public MemoryBudget dividedBy(int stores) {
    return new MemoryBudget(
        cacheBytes / stores, queueBytes / stores, responseBytes / stores, manifestBytes / stores);
  }
}
