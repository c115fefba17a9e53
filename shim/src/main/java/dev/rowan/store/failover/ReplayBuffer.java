package dev.rowan.store.failover;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.failover.BatchRange;
import dev.rowan.support.Memory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A contiguous sequence of the most recent batches that an instance has appended or read, limited
 * by size and age. The rows' keys and values are shared with the caches. Used only by the
 * sequencer's thread.
 */
final class ReplayBuffer {
  /** The estimated memory usage of a head, or of a row excluding its key and value. */
  private static final int OBJECT_BYTES = 128;

  /** The size at which a replay transaction is considered full. */
  private static final long STEP_BYTES = Memory.chunkBytes(4 << 20);

  private final long bytesMax;
  private final long ageMaxNanos;
  private final Deque<Entry> entries = new ArrayDeque<>();
  private long bytes;

  /**
   * The head at the start of the current multi-page read, or null between reads. The next field
   * collects the rows read so far.
   */
  private @Nullable Head pagedFrom;

  private final List<LogRow> paged = new ArrayList<>();

  /**
   * A span of batches, and the time at which this instance learned of them.
   *
   * @param millis the time in milliseconds since 1970, which the history needs
   */
  record Entry(BatchRange span, long bytes, long nanos, long millis) {}

  ReplayBuffer(long bytesMax, Duration ageMax) {
    this.bytesMax = bytesMax;
    this.ageMaxNanos = ageMax.toNanos();
  }

  /**
   * Adds batches. If they don't directly follow the buffered batches, the buffer is cleared first.
   */
  void add(BatchRange span, long nanos, long millis) {
    if (!entries.isEmpty() && !entries.getLast().span.to().isSameAs(span.from())) {
      clear();
    }
    long size = OBJECT_BYTES * (1L + span.heads().size()) + bytes(span.rows());
    for (MetaRow row : span.meta()) {
      ByteString blob = row.blob();
      size += OBJECT_BYTES + row.id().size() + (blob == null ? 0 : blob.size());
    }
    if (size > bytesMax) {
      entries.clear();
      bytes = 0;
      return;
    }
    // The rows may be a view of larger objects.
    var copy = new BatchRange(span.from(), span.heads(), List.copyOf(span.rows()), span.meta());
    entries.addLast(new Entry(copy, size, nanos, millis));
    bytes += size;
    while (!entries.isEmpty()
        && (bytes > bytesMax || nanos - entries.getFirst().nanos > ageMaxNanos)) {
      bytes -= entries.removeFirst().bytes;
    }
  }

  /**
   * Adds a page of other instances' batches. Only the last page of a read includes the batches'
   * heads.
   */
  void add(Head before, CommitLog.Changes page, long nanos, long millis) {
    Head from = pagedFrom == null ? before : pagedFrom;
    if (page.more()) {
      pagedFrom = from;
      paged.addAll(page.rows());
      if (bytes(paged) > bytesMax) {
        clear();
        // Use an invalid token, so that the rest of this read is never replayed.
        pagedFrom = new Head(from.position(), from.revision(), -1, -1, from.clusterId());
      }
      return;
    }
    List<LogRow> rows = paged.isEmpty() ? page.rows() : concat(paged, page.rows());
    pagedFrom = null;
    paged.clear();
    long batches = page.head().position() - from.position();
    if (batches > 0 && page.heads().size() == batches && from.token() == before.token()) {
      add(new BatchRange(from, page.heads(), rows, page.meta()), nanos, millis);
    }
  }

  private static List<LogRow> concat(List<LogRow> first, List<LogRow> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  long bytes() {
    return bytes;
  }

  private static long bytes(List<LogRow> rows) {
    long size = 0;
    for (LogRow row : rows) {
      size += OBJECT_BYTES + row.key().size() + row.value().size();
    }
    return size;
  }

  /**
   * Called after the log has been reloaded. Clears the buffer if a multi-page read was left
   * unfinished, or if the buffered batches don't end at the loaded head.
   */
  void reloaded(Head head) {
    if (pagedFrom != null || (!entries.isEmpty() && !entries.getLast().span.to().isSameAs(head))) {
      clear();
    }
  }

  void clear() {
    entries.clear();
    bytes = 0;
    pagedFrom = null;
    paged.clear();
  }

  /**
   * Returns as many batches after the given head as fit in one transaction. The entry carries the
   * timestamps of the first batch. Returns null if the head isn't an ancestor of the latest batch,
   * or is older than all buffered batches.
   */
  @Nullable Entry after(Head head) {
    List<BatchRange> spans = new ArrayList<>();
    Entry first = null;
    long size = 0;
    for (Entry entry : entries) {
      if (first != null
          && (size >= STEP_BYTES
              || entry.nanos - first.nanos >= History.TIME_PRECISION.toNanos())) {
        break;
      }
      BatchRange span = first == null ? entry.span.after(head) : entry.span;
      if (span != null) {
        first = first == null ? entry : first;
        spans.add(span);
        size += entry.bytes;
      }
    }
    return first == null
        ? null
        : new Entry(BatchRange.join(spans), size, first.nanos, first.millis);
  }

  /**
   * Returns up to {@code keysMax} keys that the buffered batches changed after the given revision.
   */
  List<String> keysAfter(long revision, int keysMax) {
    return entries.stream()
        .flatMap(entry -> entry.span.rows().stream())
        .filter(row -> row.revision() > revision)
        .map(row -> row.key().toStringUtf8())
        .distinct()
        .limit(keysMax)
        .toList();
  }
}
