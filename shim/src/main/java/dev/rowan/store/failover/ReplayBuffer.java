package dev.rowan.store.failover;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.failover.Span;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The newest batches that an instance has appended or read, without gaps, within a limit of bytes
 * and of age. It shares the rows' keys and values with the caches. Used by the sequencer's thread.
 */
final class ReplayBuffer {
  /** Memory of a head, or of a row without its key and value. */
  private static final int OBJECT_BYTES = 128;

  /** One transaction of a replay ends after this many bytes. */
  private static final long STEP_BYTES = 4L << 20;

  private final long bytesMax;
  private final long ageMaxNanos;
  private final Deque<Entry> entries = new ArrayDeque<>();
  private long bytes;

  /** The head before the pages that were read so far, and their rows; null between reads. */
  private @Nullable Head pagedFrom;

  private final List<LogRow> paged = new ArrayList<>();

  /**
   * Batches, and when this instance learned of them.
   *
   * @param millis since 1970, for the history
   */
  record Entry(Span span, long bytes, long nanos, long millis) {}

  ReplayBuffer(long bytesMax, Duration ageMax) {
    this.bytesMax = bytesMax;
    this.ageMaxNanos = ageMax.toNanos();
  }

  /** Adds batches. If they don't follow the last ones, those are dropped. */
  void add(Span span, long nanos, long millis) {
    if (!entries.isEmpty() && !entries.getLast().span.to().isSameAs(span.from())) {
      clear();
    }
    long size = OBJECT_BYTES * (1L + span.heads().size()) + bytes(span.rows());
    for (MetaRow row : span.meta()) {
      ByteString blob = row.blob();
      size += OBJECT_BYTES + row.id().size() + (blob == null ? 0 : blob.size());
    }
    entries.addLast(new Entry(span, size, nanos, millis));
    bytes += size;
    while (!entries.isEmpty()
        && (bytes > bytesMax || nanos - entries.getFirst().nanos > ageMaxNanos)) {
      bytes -= entries.removeFirst().bytes;
    }
  }

  /** Adds a page of other instances' batches. Only the last page of a read has their heads. */
  void add(Head before, CommitLog.Changes page, long nanos, long millis) {
    Head from = pagedFrom == null ? before : pagedFrom;
    if (page.more()) {
      pagedFrom = from;
      paged.addAll(page.rows());
      if (bytes(paged) > bytesMax) {
        clear();
        // No head has this token, so the rest of the read is never replayed.
        pagedFrom = new Head(from.position(), from.revision(), -1, -1, from.clusterId());
      }
      return;
    }
    List<LogRow> rows = paged.isEmpty() ? page.rows() : concat(paged, page.rows());
    pagedFrom = null;
    paged.clear();
    long batches = page.head().position() - from.position();
    if (batches > 0 && page.heads().size() == batches && from.token() == before.token()) {
      add(new Span(from, page.heads(), rows, page.meta()), nanos, millis);
    }
  }

  private static List<LogRow> concat(List<LogRow> first, List<LogRow> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private static long bytes(List<LogRow> rows) {
    long size = 0;
    for (LogRow row : rows) {
      size += OBJECT_BYTES + row.key().size() + row.value().size();
    }
    return size;
  }

  /** Drops a read that was given up, and the batches unless they lead to the loaded head. */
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
   * The batches of one transaction that follow a head, with the times of the first of them; null if
   * the head isn't an ancestor of the newest batch, or is older than all batches.
   */
  @Nullable Entry after(Head head) {
    List<Span> spans = new ArrayList<>();
    Entry first = null;
    long size = 0;
    for (Entry entry : entries) {
      if (first != null
          && (size >= STEP_BYTES
              || entry.nanos - first.nanos >= History.TIME_PRECISION.toNanos())) {
        break;
      }
      Span span = first == null ? entry.span.after(head) : entry.span;
      if (span != null) {
        first = first == null ? entry : first;
        spans.add(span);
        size += entry.bytes;
      }
    }
    return first == null ? null : new Entry(Span.join(spans), size, first.nanos, first.millis);
  }

  /** The first keys that changed after a revision, as far as the buffer reaches. */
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
