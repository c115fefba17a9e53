package dev.rowan.store.failover;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.failover.BatchRange;
import dev.rowan.store.host.ByteRing;
import dev.rowan.support.Memory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A contiguous sequence of the most recent batches that an instance has appended or read, limited
 * by size and age. The rows are stored off-heap. Used only by the sequencer's thread.
 */
final class ReplayBuffer {
  /** The estimated memory usage of a head, or of a row excluding its key and value. */
  private static final int OBJECT_BYTES = 128;

  /** The size at which a replay transaction is considered full. */
  private static final long STEP_BYTES = Memory.chunkBytes(4 << 20);

  /** The size of an encoded row's four numbers and two lengths. */
  private static final int HEADER_BYTES = 4 * Long.BYTES + 2 * Integer.BYTES;

  private final ByteRing ring;
  private final MemoryPool memory;
  private final long bytesMax;
  private final long ageMaxNanos;
  private final Deque<Stored> entries = new ArrayDeque<>();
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
  record Entry(BatchRange span, long nanos, long millis) {}

  /** An entry whose span omits its rows, which are in a range of the ring's positions. */
  private record Stored(
      BatchRange span, long start, long end, long bytes, long nanos, long millis) {}

  ReplayBuffer(MemoryPool memory, Duration ageMax) {
    this.memory = memory;
    this.ring = new ByteRing(memory.size().ringBytes(), ageMax);
    memory.set(Account.REPLAY_ROWS, memory.size().ringBytes());
    this.bytesMax = ring.capacity();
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
      memory.set(Account.REPLAY, 0);
      return;
    }
    long start = ring.end();
    span.rows().forEach(row -> write(row, nanos));
    var rest = new BatchRange(span.from(), span.heads(), List.of(), span.meta());
    entries.addLast(new Stored(rest, start, ring.end(), size, nanos, millis));
    bytes += size;
    long heapBytesMax = memory.max(Account.REPLAY);
    while (!entries.isEmpty()
        && (bytes > bytesMax
            || heapBytes() > heapBytesMax
            || nanos - entries.getFirst().nanos > ageMaxNanos
            || entries.getFirst().start < ring.start())) {
      bytes -= entries.removeFirst().bytes;
    }
    memory.set(Account.REPLAY, heapBytes());
  }

  /** Returns the size of the heads and meta rows, which aren't in the ring. */
  private long heapBytes() {
    return entries.isEmpty() ? 0 : bytes - (entries.getLast().end - entries.getFirst().start);
  }

  private void write(LogRow row, long nanos) {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    header.putLong(row.id()).putLong(row.createRevision()).putLong(row.version());
    header.putLong(row.leaseId()).putInt(row.key().size()).putInt(row.value().size());
    ring.append(header.flip(), nanos);
    ring.append(row.key().asReadOnlyByteBuffer(), nanos);
    ring.append(row.value().asReadOnlyByteBuffer(), nanos);
  }

  private BatchRange withRows(Stored entry) {
    List<LogRow> rows = new ArrayList<>();
    for (long at = entry.start; at < entry.end; ) {
      ByteBuffer header = ByteBuffer.wrap(ring.copy(at, HEADER_BYTES));
      long id = header.getLong();
      long createRevision = header.getLong();
      long version = header.getLong();
      long leaseId = header.getLong();
      ByteString key = read(at + HEADER_BYTES, header.getInt());
      ByteString value = read(at + HEADER_BYTES + key.size(), header.getInt());
      rows.add(new LogRow(id, key, value, createRevision, version, leaseId));
      at += HEADER_BYTES + key.size() + value.size();
    }
    return new BatchRange(entry.span.from(), entry.span.heads(), rows, entry.span.meta());
  }

  private ByteString read(long position, int count) {
    return UnsafeByteOperations.unsafeWrap(ring.copy(position, count));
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
    memory.set(Account.REPLAY, 0);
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
    Stored first = null;
    long size = 0;
    for (Stored entry : entries) {
      if (first != null
          && (size >= STEP_BYTES
              || entry.nanos - first.nanos >= History.TIME_PRECISION.toNanos())) {
        break;
      }
      if (first != null || entry.span.after(head) != null) {
        BatchRange span = withRows(entry);
        spans.add(first == null ? requireNonNull(span.after(head)) : span);
        first = first == null ? entry : first;
        size += entry.bytes;
      }
    }
    return first == null ? null : new Entry(BatchRange.join(spans), first.nanos, first.millis);
  }

  /**
   * Returns up to {@code keysMax} keys that the buffered batches changed after the given revision.
   */
  List<String> keysAfter(long revision, int keysMax) {
    return entries.stream()
        .filter(entry -> entry.span.to().revision() > revision)
        .flatMap(entry -> withRows(entry).rows().stream())
        .filter(row -> row.revision() > revision)
        .map(row -> row.key().toStringUtf8())
        .distinct()
        .limit(keysMax)
        .toList();
  }
}
