package dev.rowan.store.apply;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A size-limited cache of the rows from the last few seconds. The oldest row is evicted first,
 * regardless of how often it is read. This class is thread-safe; a call holds the lock while it
 * copies one row.
 *
 * <p>The encoded rows are stored consecutively in off-heap chunks. On the heap, each row would live
 * just long enough for the garbage collector to promote it to the old generation.
 */
final class RecentValues {
  /**
   * A chunk is reused once this much time has passed since it was last written. This keeps the
   * cache small when there are few writes.
   */
  static final Duration RETENTION = Duration.ofSeconds(5);

  private static final int CHUNKS_MAX = 128;

  /**
   * The minimum size that is charged for a row, because tracking a row's location takes about 80
   * bytes of heap.
   */
  private static final int ROW_BYTES_MIN = 256;

  private final int chunkBytes;
  private final long rowsMax;
  private final LongSupplier nanoTime;

  // The chunks, oldest first. A row's position is its offset in the stream of all bytes ever added
  // to the cache.
  @GuardedBy("this")
  private final List<Chunk> chunks = new ArrayList<>();

  /**
   * Chunks whose rows have been evicted. They are reused because the garbage collector is slow to
   * free off-heap memory.
   */
  private final List<Chunk> spare = new ArrayList<>();

  private final SequencedMap<Long, Slot> locations = new LinkedHashMap<>();
  private long firstPosition;
  private long endPosition;
  private long hits;
  private long misses;

  private record Slot(long position, int length) {}

  private static final class Chunk {
    final ByteBuffer bytes;
    long writtenNanos;

    Chunk(int size) {
      bytes = ByteBuffer.allocateDirect(size);
    }
  }

  RecentValues(long bytesMax, LongSupplier nanoTime) {
    this.chunkBytes = Math.toIntExact(bytesMax / CHUNKS_MAX);
    this.rowsMax = bytesMax / ROW_BYTES_MIN;
    this.nanoTime = nanoTime;
  }

  /**
   * Adds a row as the newest entry, unless it is too large. A row that is already cached becomes
   * the newest entry.
   */
  void put(long id, KeyValue row) {
    if (row.getSerializedSize() <= (CHUNKS_MAX - 1L) * chunkBytes) {
      append(id, row.toByteArray());
    }
  }

  private synchronized void append(long id, byte[] row) {
    long now = nanoTime.getAsLong();
    Slot location = new Slot(endPosition, row.length);
    for (int done = 0, length; done < row.length; done += length) {
      int offset = (int) (endPosition % chunkBytes);
      if (offset == 0) {
        addChunk(now);
      }
      length = Math.min(row.length - done, chunkBytes - offset);
      chunks.getLast().bytes.put(offset, row, done, length);
      chunks.getLast().writtenNanos = now;
      endPosition += length;
    }
    locations.remove(id);
    locations.put(id, location);
    if (locations.size() > rowsMax) {
      locations.pollFirstEntry();
    }
  }

  /** Appends a chunk. Reuses an old chunk if its rows have expired or the cache is full. */
  @GuardedBy("this")
  private void addChunk(long now) {
    while (chunks.size() == CHUNKS_MAX
        || (!chunks.isEmpty() && now - chunks.getFirst().writtenNanos > RETENTION.toNanos())) {
      spare.add(chunks.removeFirst());
      firstPosition += chunkBytes;
    }
    Iterator<Slot> oldest = locations.values().iterator();
    while (oldest.hasNext() && oldest.next().position < firstPosition) {
      oldest.remove();
    }
    chunks.add(spare.isEmpty() ? new Chunk(chunkBytes) : spare.removeLast());
  }

  @Nullable KeyValue get(long id) {
    byte[] row = copy(id);
    if (row == null) {
      return null;
    }
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(row).newCodedInput();
    in.enableAliasing(true);
    try {
      return KeyValue.parseFrom(in);
    } catch (IOException e) {
      throw new UncheckedIOException("a cached row is corrupt", e);
    }
  }

  private synchronized byte @Nullable [] copy(long id) {
    Slot location = locations.get(id);
    if (location == null) {
      misses++;
      return null;
    }
    hits++;
    byte[] row = new byte[location.length];
    for (int done = 0, length; done < row.length; done += length) {
      long at = location.position + done - firstPosition;
      int offset = (int) (at % chunkBytes);
      length = Math.min(row.length - done, chunkBytes - offset);
      chunks.get((int) (at / chunkBytes)).bytes.get(offset, row, done, length);
    }
    return row;
  }

  synchronized void clear() {
    locations.clear();
  }

  synchronized long hits() {
    return hits;
  }

  synchronized long misses() {
    return misses;
  }

  /** Returns the total size of all chunks in bytes. */
  synchronized long bytes() {
    return (long) (chunks.size() + spare.size()) * chunkBytes;
  }
}
