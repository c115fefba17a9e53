package dev.rowan.store.apply;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.host.MemoryBudget;
import dev.rowan.telemetry.metrics.Registrar;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The values of rows: two caches in front of the log. One holds the newest row of each key. When a
 * key changes, its old row leaves that cache, since only watchers and reads of older revisions ask
 * for it. The other cache holds the rows that were written last and the rows that they replaced.
 * Any thread.
 */
public final class ValueCache {

  /**
   * Bytes that a cached row takes in addition to its key and value: message, byte strings, cache
   * node.
   */
  private static final int ENTRY_BYTES = 192;

  /** G1 gives whole regions to an array of more than half a region. jvm.options sets their size. */
  private static final int REGION_BYTES = 1 << 20;

  /** The part of the cache that is for recent rows: one in so many bytes. */
  private static final int RECENT_SHARE = 4;

  /**
   * Bytes of the newest rows over a local file. The kernel caches its pages, and a row from there
   * takes some microseconds. Each byte on the heap needs as much again as room for the collector.
   */
  private static final long LOCAL_BYTES_MAX = 32L << 20;

  /** Bytes of recent rows that an event loop or the hub copies for one answer. */
  private static final int COPIED_BYTES_MAX = 512 << 10;

  private static final long PIECE_BYTES_MAX = 16L << 20;

  private final CommitLog log;
  private final Cache<Long, KeyValue> newest;
  private final RecentValues recent;

  /** Bytes of all responses that are being made from these values. */
  final AtomicLong responseBytes = new AtomicLong();

  final long responseBytesMax;

  public ValueCache(CommitLog log, MemoryBudget memory) {
    this(log, memory.cacheBytes(), memory.responseBytes());
  }

  /** A cache of a command, whose responses may use the whole budget. */
  public ValueCache(CommitLog log, long cacheBytes) {
    this(log, cacheBytes, MemoryBudget.ofHeap().responseBytes());
  }

  private ValueCache(CommitLog log, long cacheBytes, long responseBytesMax) {
    this.log = log;
    this.responseBytesMax = responseBytesMax;
    long recentBytes = cacheBytes / RECENT_SHARE;
    this.recent = new RecentValues(recentBytes, System::nanoTime);
    this.newest =
        Caffeine.newBuilder()
            .maximumWeight(
                Math.min(cacheBytes - recentBytes, log.local() ? LOCAL_BYTES_MAX : Long.MAX_VALUE))
            .weigher((Long id, KeyValue kv) -> weight(kv))
            // Eviction takes microseconds; another thread for it would cost more.
            .executor(Runnable::run)
            .recordStats()
            .build();
  }

  private static int weight(KeyValue kv) {
    int value = kv.getValue().size();
    if (value > REGION_BYTES / 2) {
      value = Math.ceilDiv(value + ENTRY_BYTES, REGION_BYTES) * REGION_BYTES;
    }
    return ENTRY_BYTES + kv.getKey().size() + value;
  }

  /** Whether the log is a file on this machine. */
  boolean isLocal() {
    return log.local();
  }

  /**
   * The bytes that a reader fetches at a time. They count towards the responses' limit only
   * afterwards, so they are a small part of it.
   */
  public long pieceBytes() {
    return Math.min(PIECE_BYTES_MAX, responseBytesMax / 16);
  }

  /** The memory that rows take. */
  public static long heapBytes(@Nullable KeyValue[] rows) {
    long bytes = 0;
    for (@Nullable KeyValue row : rows) {
      bytes += row == null ? 0 : weight(row);
    }
    return bytes;
  }

  /**
   * Adds the row of a change that is about to be published. Over a local file, a row gets onto the
   * heap only if somebody reads it later. Most rows are replaced unread within seconds, and the
   * collector would copy each of them several times.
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

  /** Forgets all rows, because the log has lost some and may have others with their ids. */
  public void clear() {
    newest.invalidateAll();
    recent.clear();
  }

  /** The row if it is in memory. A recent one may have to be copied. */
  public @Nullable KeyValue cached(long id) {
    KeyValue row = onHeap(id);
    return row == null ? recent.get(id) : row;
  }

  /** The row if it is there without a copy. */
  public @Nullable KeyValue onHeap(long id) {
    return newest.getIfPresent(id);
  }

  /**
   * Fills the gaps in {@code found} by one query.
   *
   * @param found one place for each id. A place stays null if the log no longer has the row
   * @return false if the missing values have more than {@code bytesMax} bytes; their gaps stay
   */
  public boolean read(long[] ids, @Nullable KeyValue[] found, long bytesMax) throws LogException {
    return read(ids, found, bytesMax, newest::put);
  }

  /** Reads the rows of events. Other watchers may need them in a moment, but nobody later. */
  public boolean readEvents(long[] ids, @Nullable KeyValue[] found, long bytesMax)
      throws LogException {
    return read(ids, found, bytesMax, recent::put);
  }

  private boolean read(
      long[] ids, @Nullable KeyValue[] found, long bytesMax, BiConsumer<Long, KeyValue> cache)
      throws LogException {
    int[] places = new int[ids.length];
    long[] missing = new long[ids.length];
    int n = 0;
    for (int i = 0; i < ids.length; i++) {
      if (found[i] == null && (found[i] = cached(ids[i])) == null) {
        places[n] = i;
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
      int place = places[next++];
      if (row != null) {
        KeyValue kv = Change.keyValue(row);
        found[place] = kv;
        cache.accept(ids[place], kv);
      }
    }
    return true;
  }

  /**
   * The rows with these ids, for a thread that must not wait. The rest is null from the first row
   * on that isn't in memory, or that would be one copy too many.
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

  /** Rows that were found in memory so far. */
  public long hits() {
    return newest.stats().hitCount() + recent.hits();
  }

  /** Rows that were asked for and not in memory. */
  public long misses() {
    return recent.misses();
  }

  /** Bytes of the cached rows. A row that is in both caches counts twice. */
  public long bytes() {
    long bytes = newest.policy().eviction().orElseThrow().weightedSize().orElse(0);
    return bytes + recent.bytes();
  }

  void register(Registrar register) {
    register.counter("Values found in memory.", this::hits, "rowan_value_cache_hits_total");
    register.counter(
        "Values read from the database.", this::misses, "rowan_value_cache_misses_total");
    register.gauge("Bytes of values in memory.", this::bytes, "rowan_value_cache_bytes");
  }
}
