package dev.rowan.store.apply;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.host.ByteRing;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A size-limited cache of the rows from the last few seconds. The oldest row is evicted first,
 * regardless of how often it is read. This class is thread-safe; a call holds the lock while it
 * copies one row.
 */
final class RecentValues {
  /** The time after which the memory of a row may be reused, even if the cache isn't full. */
  static final Duration RETENTION = Duration.ofSeconds(5);

  /**
   * The minimum size that is charged for a row, because tracking a row's location takes about 80
   * bytes of heap.
   */
  private static final int ROW_BYTES_MIN = 256;

  private final ByteRing ring;
  private final long rowsMax;
  private final LongSupplier nanoTime;
  private final SequencedMap<Long, Slot> locations = new LinkedHashMap<>();
  private long hits;
  private long misses;

  private record Slot(long position, int length) {}

  RecentValues(long bytesMax, LongSupplier nanoTime) {
    this.ring = new ByteRing(bytesMax, RETENTION);
    this.rowsMax = bytesMax / ROW_BYTES_MIN;
    this.nanoTime = nanoTime;
  }

  /**
   * Adds a row as the newest entry, unless it is too large. A row that is already cached becomes
   * the newest entry.
   */
  void put(long id, KeyValue row) {
    if (row.getSerializedSize() <= ring.capacity()) {
      append(id, row.toByteArray());
    }
  }

  private synchronized void append(long id, byte[] row) {
    long start = ring.start();
    locations.remove(id);
    locations.put(id, new Slot(ring.end(), row.length));
    ring.append(ByteBuffer.wrap(row), nanoTime.getAsLong());
    if (ring.start() != start) {
      Iterator<Slot> oldest = locations.values().iterator();
      while (oldest.hasNext() && oldest.next().position < ring.start()) {
        oldest.remove();
      }
    }
    if (locations.size() > rowsMax) {
      locations.pollFirstEntry();
    }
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
    return ring.copy(location.position, location.length);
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

  /** Returns the memory that has been allocated for rows, in bytes. */
  synchronized long bytes() {
    return ring.allocatedBytes();
  }
}
