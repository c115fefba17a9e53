package dev.rowan.store.resources;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogScans;
import dev.rowan.store.host.PacedJob;
import dev.rowan.store.index.KeyIndex;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically counts each resource's keys and bytes in the background. A step takes up to a
 * thousand keys from the index and queries the lengths of their values. The pause after a step is
 * longer than the step. The count needs no memory for each key.
 */
public final class ResourceSizes {
  /** Interval between checks whether a count is due. */
  public static final Duration PERIOD = Duration.ofSeconds(5);

  /** Most parts of resources that are counted. Each takes about 200 bytes. */
  private static final int PARTS_MAX = 10_000;

  /** The pause after a step, and after a whole count, as a multiple of its working time. */
  private static final int STEP_REST = 30;

  private static final int COUNT_REST = 100;

  /** The pause after a count for which the database had to read all values. */
  private static final int READING_REST = 1_000;

  private static final Duration COUNT_REST_MIN = Duration.ofSeconds(15);

  private static final Duration COUNT_REST_MAX = Duration.ofHours(1);

  /** Target for the bytes of one step's values. The previous step gives the estimate. */
  private static final long STEP_BYTES = 32 << 20;

  /** No position of a log. */
  private static final long NONE = -1;

  private static final Logger log = LoggerFactory.getLogger(ResourceSizes.class);

  private final LogScans revisionLog;
  private final KeyIndex index;
  private final PacedJob job;
  private volatile Sizes measured = new Sizes(Map.of(), 0);

  // State of the running count. Used by one thread at a time.
  private Map<ByteString, Total> totals = new HashMap<>();
  private volatile ByteString next = ByteString.EMPTY;
  private int keysMax = History.ROWS_MAX;
  private long workedNanos;

  private volatile long dueNanos = System.nanoTime();

  /** The log's position at the start of the last count; {@link #NONE} if that count failed. */
  private volatile long countedPosition = NONE;

  /**
   * Creates the count. The caller calls {@link #check} once a {@link #PERIOD}.
   *
   * @param readers may block on the database
   */
  public ResourceSizes(
      LogScans revisionLog, KeyIndex index, Executor readers, ScheduledExecutorService timer) {
    this.revisionLog = revisionLog;
    this.index = index;
    this.job = new PacedJob(this::step, readers, timer);
  }

  /** Keys with a common prefix, and the bytes of keys and newest values. */
  record Total(long keys, long bytes) {
    Total plus(Total other) {
      return new Total(keys + other.keys, bytes + other.bytes);
    }
  }

  /**
   * The result of a count.
   *
   * @param parts by prefix, such as {@code /registry/pods/default/}
   * @param timeMillis when the count ended, since 1970; 0 before the first one
   */
  record Sizes(Map<ByteString, Total> parts, long timeMillis) {}

  Sizes measured() {
    return measured;
  }

  /** Starts a count if one is due. Never waits. */
  public void check() {
    boolean changed = index.view().position() != countedPosition;
    if ((changed || !next.isEmpty()) && System.nanoTime() - dueNanos >= 0) {
      job.start();
    }
  }

  private @Nullable Duration step() {
    long began = System.nanoTime();
    if (next.isEmpty()) {
      countedPosition = index.view().position();
    }
    try {
      boolean more = count();
      long took = System.nanoTime() - began;
      workedNanos += took;
      if (more) {
        return Duration.ofNanos(STEP_REST * took);
      }
      measured = new Sizes(Map.copyOf(totals), System.currentTimeMillis());
    } catch (LogException e) {
      log.atDebug().setCause(e).log("the sizes of resources are counted again later");
      workedNanos = 0; // a timeout says nothing about the work
      countedPosition = NONE;
    }
    endCount();
    return null;
  }

  /** Ends a count, even a failed one, and sets when the next is due. */
  private void endCount() {
    dueNanos = System.nanoTime() + restNanos(revisionLog.readsValuesForLengths(), workedNanos);
    totals = new HashMap<>();
    next = ByteString.EMPTY;
    workedNanos = 0;
  }

  /** The pause after a count with this working time. */
  static long restNanos(boolean readsValues, long workedNanos) {
    int times = readsValues ? READING_REST : COUNT_REST;
    return Math.clamp(times * workedNanos, COUNT_REST_MIN.toNanos(), COUNT_REST_MAX.toNanos());
  }

  /** Counts some keys. Returns whether there are more. */
  private boolean count() throws LogException {
    int most = keysMax;
    List<byte[]> keys = new ArrayList<>(most);
    long[] ids = new long[most];
    index
        .view()
        .forEachLive(
            next.toByteArray(),
            KeyRange.all().to(),
            (entry, id) -> {
              ids[keys.size()] = id;
              keys.add(entry.key());
              return keys.size() < most;
            });
    if (keys.isEmpty()) {
      return false;
    }
    List<@Nullable BareRow> rows = revisionLog.bareRows(Arrays.copyOf(ids, keys.size()));
    long bytes = 1;
    for (int i = 0; i < keys.size(); i++) {
      BareRow row = rows.get(i);
      int valueBytes = row == null ? 0 : row.valueBytes();
      add(UnsafeByteOperations.unsafeWrap(keys.get(i)), valueBytes);
      bytes += valueBytes;
    }
    keysMax = Math.clamp(STEP_BYTES * keys.size() / bytes, 1, History.ROWS_MAX);
    next = UnsafeByteOperations.unsafeWrap(keys.getLast()).concat(ByteString.copyFromUtf8("\0"));
    return keys.size() == most;
  }

  private void add(ByteString key, int valueBytes) {
    ByteString part = ResourceName.counted(key, totals.keySet(), PARTS_MAX);
    totals.merge(part, new Total(1, key.size() + (long) valueBytes), Total::plus);
  }
}
