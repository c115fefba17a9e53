package dev.rowan.store.host;

import dev.rowan.dialects.RowId;
import dev.rowan.support.Memory;

/**
 * The amounts of heap, in bytes, that one store may use.
 *
 * @param cacheBytes the limit for cached values, a quarter of which is off-heap
 * @param queueBytes the limit for writes waiting to be committed. The same limit applies to events
 *     queued for watchers
 * @param responseBytes the limit for all responses under construction, while the key index is small
 * @param manifestBytes the limit for the Kubernetes objects that all manifests requests keep in
 *     memory
 * @param indexBytes the heap that is left for the key index, which the fair quota policy protects
 */
public record MemoryBudget(
    long cacheBytes, long queueBytes, long responseBytes, long manifestBytes, long indexBytes) {
  /**
   * Large enough for the working set of a cluster with a few hundred nodes. A cache miss costs a
   * read of a few microseconds.
   */
  private static final long CACHE_BYTES_MAX = 128L << 20;

  /**
   * The size limit of a queue of writes. Unless the heap is small, it is enough for 40 requests of
   * the default maximum size.
   */
  public static final long QUEUE_BYTES =
      Math.min(64L << 20, Memory.isSmallProfile() ? Memory.HEAP_BYTES / 6 : Long.MAX_VALUE);

  private static final long MANIFEST_BYTES_MAX = 128L << 20;

  /** The maximum cache size in the small memory profile, regardless of the heap size. */
  private static final long SMALL_CACHE_BYTES_MAX = 16L << 20;

  /**
   * The heap that is reserved for everything other than responses. It is enough for a small store.
   */
  private static final long RESERVED_BYTES = 18L << 20;

  /**
   * The additional heap that is reserved for each of these features: quorum membership, continuous
   * backup, history, and a database server, whose driver copies each batch.
   */
  private static final long FEATURE_BYTES = 6L << 20;

  /**
   * The heap that a change of a short key needs until its revision has been committed and
   * published.
   */
  private static final long CHANGE_BYTES = 700;

  /** The length of the longest key that {@link #CHANGE_BYTES} covers. */
  private static final long SHORT_KEY_BYTES = 24;

  /**
   * The number of copies of a changed key that can exist at once: in the index, in the batch, and
   * in the growing buffers of a database driver.
   */
  private static final long KEY_COPIES = 8;

  /** The size of the key index that {@link #RESERVED_BYTES} includes. */
  private static final long SMALL_INDEX_BYTES = 2L << 20;

  /**
   * The response memory that a large index never takes. It fits a watch event with two values of
   * etcd's default maximum size, their overhead, and the copy that encoding makes.
   */
  private static final long RESPONSE_BYTES_MIN = (6L << 20) + (4 << 10);

  /** Twice the number of keys that kube-apiserver attaches to one lease. */
  private static final int CHANGES_ALWAYS_ALLOWED = 2_000;

  /** The heap that the small memory profile can spare for the changes of one request. */
  private static final long SMALL_CHANGES_BYTES =
      Math.max(10_000 * CHANGE_BYTES, Memory.HEAP_BYTES - RESERVED_BYTES);

  /**
   * Returns the budget for a store that has the JVM's heap to itself. Responses get at most half of
   * the heap. They are also capped at gRPC's maximum message size, because the server closes a
   * client connection that buffers more.
   */
  public static MemoryBudget ofHeap() {
    return ofHeap(0);
  }

  /**
   * Like {@link #ofHeap()}, for a server with features that need heap of their own.
   *
   * @param features how many of these features are enabled: quorum membership, continuous backup,
   *     history and a database server
   */
  public static MemoryBudget ofHeap(int features) {
    long heap = Runtime.getRuntime().maxMemory();
    long reserved = RESERVED_BYTES + features * FEATURE_BYTES;
    boolean small = Memory.isSmallProfile();
    long cache =
        small ? Math.min(SMALL_CACHE_BYTES_MAX, heap / 12) : Math.min(CACHE_BYTES_MAX, heap / 4);
    long collectorHeadroom = heap / 8;
    return new MemoryBudget(
        cache,
        QUEUE_BYTES,
        Math.min(Integer.MAX_VALUE, Math.clamp(heap - reserved, heap / 4, heap / 2)),
        Math.min(MANIFEST_BYTES_MAX, heap / 4),
        Math.max(heap / 4, heap - reserved - cache - collectorHeadroom));
  }

  /**
   * Returns the heap that remains if the cache is empty and the garbage collector has no headroom,
   * which amounts to a quarter of the usual limit for responses.
   */
  public long bytesUntilExhausted(long usedBytes) {
    return indexBytes + cacheBytes + responseBytes / 4 - usedBytes;
  }

  /** Returns the limit for all responses, given the heap that the index and the cache use. */
  long responseBytesThatFit(long usedBytes) {
    long least = Math.clamp(RESPONSE_BYTES_MIN, responseBytes / 4, responseBytes);
    return Math.clamp(bytesLeft(usedBytes), least, responseBytes);
  }

  /**
   * Returns the heap that remains for responses, which may be negative. Responses are short-lived,
   * so they may take half of the garbage collector's headroom, which amounts to an eighth of their
   * usual limit.
   */
  long bytesLeft(long usedBytes) {
    long shared =
        Math.max(indexBytes + cacheBytes + responseBytes / 8, responseBytes + SMALL_INDEX_BYTES);
    return shared - usedBytes;
  }

  /**
   * Returns the maximum number of keys that one request may change. It is normally the number of
   * sub-revisions that a row id can encode, but the small memory profile may lack the heap for that
   * many.
   *
   * @param keyBytes the average length of the keys
   */
  public static long changesMax(long keyBytes) {
    return Memory.isSmallProfile()
        ? Math.clamp(SMALL_CHANGES_BYTES / changeBytes(keyBytes), 1, RowId.SUB_MAX)
        : RowId.SUB_MAX;
  }

  /**
   * Returns the number of keys that one commit can change in the heap that the index leaves.
   *
   * @param keyBytes the average length of the keys
   */
  public long changesThatFit(long indexUsedBytes, long keyBytes) {
    long fitting = (indexBytes - indexUsedBytes) / changeBytes(keyBytes);
    return Math.min(Math.max(fitting, CHANGES_ALWAYS_ALLOWED), changesMax(keyBytes));
  }

  private static long changeBytes(long keyBytes) {
    return CHANGE_BYTES + KEY_COPIES * Math.max(0, keyBytes - SHORT_KEY_BYTES);
  }

  /** Returns the size limit of the failover replay buffer, which is at most 32 MiB. */
  public long replayBytes() {
    return cacheBytes / 4;
  }

  /**
   * Returns one store's share when this budget is divided equally among the given number of stores.
   */
  public MemoryBudget dividedBy(int stores) {
    return new MemoryBudget(
        cacheBytes / stores,
        queueBytes / stores,
        responseBytes / stores,
        manifestBytes / stores,
        indexBytes / stores);
  }
}
