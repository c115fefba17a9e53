package dev.rowan.store.apply;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.HeapCost;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.PoolSize;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.telemetry.metrics.Registrar;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Provides the values of rows, using two caches in front of the log. The first cache contains the
 * latest row of each key. When a key changes, its old row is evicted from that cache, because only
 * watchers and reads of older revisions need it. The second cache contains the most recently
 * written rows and the rows that they replaced. This class is thread-safe.
 */
public final class ValueCache {

  /**
   * The overhead of a cached row in bytes, beyond its key and value: the message, the byte strings
   * and the cache node.
   */
  private static final int ENTRY_BYTES = 192;

  /**
   * The maximum size of the latest-row cache when the log is a local file. A small cache is enough,
   * because reading a row from the kernel's page cache takes only a few microseconds. A large cache
   * would be costly, because the garbage collector needs as much free heap as the cache itself
   * uses.
   */
  private static final long LOCAL_BYTES_MAX = 32L << 20;

  /**
   * The maximum number of bytes of recent rows that an event loop or the watch hub copies for one
   * response.
   */
  private static final int COPIED_BYTES_MAX = 512 << 10;

  private final RevisionLog log;
  private final Cache<Long, KeyValue> newest;
  private final RecentValues recent;
  private final MemoryPool memory;
  private volatile long newestBytesMax;

  /** Creates a cache for a command-line tool, whose responses may use the whole heap. */
  public ValueCache(RevisionLog log, long cacheBytes) {
    this(log, new MemoryPool(PoolSize.ofProcess(0).withCacheBytes(cacheBytes)), Clock.SYSTEM);
  }

  public ValueCache(RevisionLog log, MemoryPool memory, Clock clock) {
    this.log = log;
    this.memory = memory;
    this.recent = new RecentValues(memory.size().ringBytes(), clock::nanoTime);
    memory.set(Account.RECENT_VALUES, memory.size().ringBytes());
    this.newest =
        Caffeine.newBuilder()
            .maximumWeight(0)
            .weigher((Long id, KeyValue kv) -> weight(kv))
            // Eviction runs on the calling thread, because it takes only microseconds and a
            // separate thread would cost more.
            .executor(Runnable::run)
            .recordStats()
            .build();
    long bytesMax = log.local() ? LOCAL_BYTES_MAX : Long.MAX_VALUE;
    var eviction = newest.policy().eviction().orElseThrow();
    memory.limitCache(bytes -> {
      newestBytesMax = Math.min(bytes, bytesMax);
      eviction.setMaximum(newestBytesMax);
    });
  }

  private static int weight(KeyValue kv) {
    return (int) heapBytes(KeyEntry.rowBytes(kv.getKey().size(), kv.getValue().size()));
  }

  /** Returns the heap for a row that has this size in the database. */
  static long heapBytes(int rowBytes) {
    return ENTRY_BYTES - KeyEntry.ROW_BYTES + HeapCost.ofArray(rowBytes);
  }

  public MemoryPool memory() {
    return memory;
  }

  /** Returns whether the log is a local file. */
  boolean isLocal() {
    return log.local();
  }

  /** Returns the heap memory used by the given rows, in bytes. */
  public static long heapBytes(@Nullable KeyValue[] rows) {
    long bytes = 0;
    for (@Nullable KeyValue row : rows) {
      bytes += row == null ? 0 : weight(row);
    }
    return bytes;
  }

  /**
   * Adds the row of a change that is about to be published. If the log is a local file, the row
   * isn't cached on the heap until it is read. Most rows are replaced within seconds without being
   * read, so caching them would only add work for the garbage collector, which would copy each one
   * several times.
   */
  public void add(Change change) {
    if (change.previousId() != 0) {
      supersede(change.previousId());
    }
    if (!change.deletion()) {
      recent.put(change.id(), change.kv());
      if (!log.local()) {
        newest.put(change.id(), change.kv());
      }
    }
  }

  private void supersede(long id) {
    KeyValue row = newest.policy().getIfPresentQuietly(id);
    if (row != null) {
      recent.put(id, row);
      newest.invalidate(id);
    }
  }

  /**
   * Evicts all rows. This is needed when the log has lost rows, because new rows may reuse their
   * ids.
   */
  public void clear() {
    newest.invalidateAll();
    recent.clear();
  }

  /**
   * Returns the row if it is in memory, or null. A recent row may have to be copied onto the heap.
   */
  public @Nullable KeyValue cached(long id) {
    KeyValue row = onHeap(id);
    return row == null ? recent.get(id) : row;
  }

  /**
   * Returns the row if it is cached on the heap, where it needs no copying. Returns null otherwise.
   */
  public @Nullable KeyValue onHeap(long id) {
    return newest.getIfPresent(id);
  }

  /**
   * Fills in the null elements of {@code found}, using at most one query.
   *
   * @param found one element for each id. An element stays null if the log no longer has the row
   * @return false if the uncached values exceed {@code bytesMax} bytes, in which case their
   *     elements stay null
   */
  public boolean read(long[] ids, @Nullable KeyValue[] found, long bytesMax) throws LogException {
    return read(ids, found, bytesMax, Use.LATEST);
  }

  /** What a read's rows are for, which determines where they are cached. */
  public enum Use {
    LATEST,
    /** Other watchers will need the rows, but only for a short time. */
    EVENTS,
    /** The rows aren't cached, because they would only evict each other and all other rows. */
    ONCE
  }

  /** Returns whether the cache of the latest rows has room for this many bytes. */
  boolean couldHold(long heapBytes) {
    return heapBytes <= newestBytesMax;
  }

  public boolean read(long[] ids, @Nullable KeyValue[] found, long bytesMax, Use use)
      throws LogException {
    int[] slots = new int[ids.length];
    long[] missing = new long[ids.length];
    int n = 0;
    for (int i = 0; i < ids.length; i++) {
      if (found[i] == null && (found[i] = cached(ids[i])) == null) {
        slots[n] = i;
        missing[n++] = ids[i];
      }
    }
    if (n == 0) {
      return true;
    }
    List<@Nullable LogRow> rows = log.rows(Arrays.copyOf(missing, n), bytesMax);
    if (rows == null) {
      return false;
    }
    int next = 0;
    for (@Nullable LogRow row : rows) {
      int slot = slots[next++];
      if (row != null) {
        KeyValue kv = Change.keyValue(row);
        found[slot] = kv;
        switch (use) {
          case LATEST -> newest.put(ids[slot], kv);
          case EVENTS -> recent.put(ids[slot], kv);
          case ONCE -> {}
        }
      }
    }
    return true;
  }

  /**
   * Returns the cached rows with the given ids, for a thread that must not block. The lookup stops
   * at the first row that isn't in memory or that would exceed the copy limit, and the remaining
   * elements are null.
   */
  public @Nullable KeyValue[] cached(long[] ids) {
    @Nullable KeyValue[] found = new KeyValue[ids.length];
    long copiedBytes = 0;
    for (int i = 0; i < ids.length; i++) {
      KeyValue row = onHeap(ids[i]);
      if (row == null) {
        row = copiedBytes < COPIED_BYTES_MAX ? recent.get(ids[i]) : null;
        if (row == null) {
          break;
        }
        copiedBytes += weight(row);
      }
      found[i] = row;
    }
    return found;
  }

  /** Returns the number of rows that have been found in memory. */
  public long hits() {
    return newest.stats().hitCount() + recent.hits();
  }

  /** Returns the number of requested rows that were not in memory. */
  public long misses() {
    return recent.misses();
  }

  /**
   * Returns the size of the cached rows in bytes. A row that is in both caches is counted twice.
   */
  public long bytes() {
    return bytesOnHeap() + recent.bytes();
  }

  public long bytesOnHeap() {
    return newest.policy().eviction().orElseThrow().weightedSize().orElse(0);
  }

  void register(Registrar register) {
    register.counter("Values found in memory.", this::hits, "rowan_value_cache_hits_total");
    register.counter(
        "Values read from the database.", this::misses, "rowan_value_cache_misses_total");
    register.gauge("Bytes of values in memory.", this::bytes, "rowan_value_cache_bytes");
  }
}
