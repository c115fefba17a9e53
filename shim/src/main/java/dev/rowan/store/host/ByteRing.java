package dev.rowan.store.host;

import dev.rowan.support.Memory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The most recent part of a stream of bytes, stored in off-heap chunks. On the heap, data that is
 * kept for a few seconds would live just long enough for the garbage collector to promote it to the
 * old generation. A position is an offset in the stream. Not thread-safe.
 */
public final class ByteRing {
  private static final int CHUNKS_MAX = 128;

  private final int chunkBytes;
  private final long retentionNanos;

  /** The chunks, oldest first. */
  private final List<Chunk> chunks = new ArrayList<>();

  /**
   * Chunks whose bytes have been discarded. They are reused because the garbage collector is slow
   * to free off-heap memory.
   */
  private final List<Chunk> spare = new ArrayList<>();

  private long start;
  private long end;

  private static final class Chunk {
    final ByteBuffer bytes;
    long writtenNanos;

    Chunk(ByteBuffer bytes) {
      this.bytes = bytes;
    }
  }

  /**
   * @param retention a chunk is reused once this much time has passed since it was last written,
   *     which keeps the ring small when there are few writes
   */
  public ByteRing(long bytesMax, Duration retention) {
    this.chunkBytes = Math.toIntExact(bytesMax / CHUNKS_MAX);
    this.retentionNanos = retention.toNanos();
  }

  /** Returns the number of the latest bytes that are never discarded for lack of space. */
  public long capacity() {
    return (CHUNKS_MAX - 1L) * chunkBytes;
  }

  /** Returns the position of the oldest byte that can still be read. */
  public long start() {
    return start;
  }

  /** Returns the position of the next byte that will be appended. */
  public long end() {
    return end;
  }

  /** Appends the remaining bytes of a buffer, which may discard the oldest bytes. */
  public void append(ByteBuffer bytes, long nanos) {
    for (int from = bytes.position(), length; from < bytes.limit(); from += length) {
      int offset = (int) (end % chunkBytes);
      if (offset == 0) {
        addChunk(nanos);
      }
      length = Math.min(bytes.limit() - from, chunkBytes - offset);
      chunks.getLast().bytes.put(offset, bytes, from, length);
      chunks.getLast().writtenNanos = nanos;
      end += length;
    }
  }

  /** Appends a chunk. Reuses an old chunk if its bytes have expired or the ring is full. */
  private void addChunk(long nanos) {
    while (chunks.size() == CHUNKS_MAX
        || (!chunks.isEmpty() && nanos - chunks.getFirst().writtenNanos > retentionNanos)) {
      spare.add(chunks.removeFirst());
      start += chunkBytes;
    }
    chunks.add(spare.isEmpty() ? new Chunk(allocate()) : spare.removeLast());
  }

  /**
   * Uses the heap if the ring could take more than an eighth of the direct memory, which the
   * network needs. That happens only if the JVM's direct memory limit is lower than its default.
   */
  private ByteBuffer allocate() {
    return capacity() <= Memory.directBytesMax() / 8
        ? ByteBuffer.allocateDirect(chunkBytes)
        : ByteBuffer.allocate(chunkBytes);
  }

  /** Copies bytes to the heap. They must lie between {@link #start} and {@link #end}. */
  public byte[] copy(long position, int count) {
    byte[] copy = new byte[count];
    for (int done = 0, length; done < count; done += length) {
      long at = position + done - start;
      int offset = (int) (at % chunkBytes);
      length = Math.min(count - done, chunkBytes - offset);
      chunks.get((int) (at / chunkBytes)).bytes.get(offset, copy, done, length);
    }
    return copy;
  }

  /** Returns the total size of all chunks in bytes. */
  public long allocatedBytes() {
    return (long) (chunks.size() + spare.size()) * chunkBytes;
  }
}
