package dev.rowan.store.apply;

import dev.rowan.base.memory.NoMemory;
import dev.rowan.base.memory.Reservation;
import dev.rowan.base.memory.ResponseQueue;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.apply.ValueCache.Use;
import java.util.Arrays;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Reads the rows of one response in pieces, after reserving their memory. Not thread-safe. */
public final class ResponseRows {

  /** The maximum number of rows read in one piece, which is about the size of clients' pages. */
  static final int PIECE_ROWS = 1_000;

  /** A piece is a sixteenth of the largest response, but at least etcd's largest value. */
  private static final long PIECE_BYTES_MIN = 3L << 19;

  private static final long PIECE_BYTES_MAX = 16L << 20;

  /** PostgreSQL's driver may receive a value as hexadecimal text, which it then decodes. */
  private static final int DRIVER_COPIES = 2;

  private final ValueCache values;
  private final LongConsumer reserve;
  private final long bytesMax;
  private final long pieceBytes;
  private final boolean events;
  private final Runnable progress;
  private long bytes;

  private ResponseRows(
      ValueCache values, LongConsumer reserve, long bytesMax, boolean events, Runnable progress) {
    this.values = values;
    this.reserve = reserve;
    this.bytesMax = bytesMax;
    this.pieceBytes = Math.clamp(bytesMax / 16, PIECE_BYTES_MIN, PIECE_BYTES_MAX);
    this.events = events;
    this.progress = progress;
  }

  /**
   * Creates a reader for the response to a read.
   *
   * @param progress runs after each piece, so that a large response does not time out
   */
  public static ResponseRows ofRead(ValueCache values, Reservation memory, Runnable progress) {
    return queued(values, memory, false, progress);
  }

  /** Creates a reader for a watcher's events, which need twice the memory to be encoded. */
  public static ResponseRows ofEvents(ValueCache values, Reservation memory) {
    return queued(values, memory, true, () -> {});
  }

  private static ResponseRows queued(
      ValueCache values, Reservation memory, boolean events, Runnable progress) {
    ResponseQueue queue = values.memory().responses();
    LongConsumer reserve =
        total -> {
          if (!queue.tryReserve(memory, total)) {
            throw NoMemory.forNow(total);
          }
        };
    return new ResponseRows(values, reserve, queue.bytesMax(), events, progress);
  }

  /**
   * Creates a reader for the response to a write.
   *
   * @param reserve receives the total memory that is needed, and throws if there isn't enough
   */
  static ResponseRows ofWrites(ValueCache values, LongConsumer reserve) {
    long bytesMax = values.memory().responses().bytesMax();
    return new ResponseRows(values, reserve, bytesMax, false, () -> {});
  }

  /** Returns the heap that further rows may use, even if they have to wait for it. */
  public long bytesLeft() {
    return (events ? bytesMax / 2 : bytesMax - copyBytes(bytesMax)) - bytes;
  }

  private long copyBytes(long rowBytes) {
    long fetched = values.isLocal() ? 0 : DRIVER_COPIES * Math.min(rowBytes, pieceBytes);
    return events ? Math.max(fetched, rowBytes) : fetched;
  }

  /**
   * Returns the rows, with null for each row that has been pruned.
   *
   * @throws NoMemory if they don't fit. Nothing has been read then
   */
  public @Nullable KeyValue[] read(RowRefs refs) throws LogException {
    @Nullable KeyValue[] found = new KeyValue[refs.count()];
    read(refs, found);
    return found;
  }

  /** Reads the rows that are still null in {@code found}, which has one element for each row. */
  void read(RowRefs refs, @Nullable KeyValue[] found) throws LogException {
    if (refs.heapBytes() > bytesLeft()) {
      throw NoMemory.forResponse(bytes + refs.heapBytes(), bytes + bytesLeft());
    }
    bytes += refs.heapBytes();
    reserve.accept(Math.min(bytesMax, bytes + copyBytes(bytes)));
    // In the order of their ids, neighbouring rows share a page of the database.
    RowRefs ordered = refs.inIdOrder();
    long[] ids = ordered.ids();
    int[] slots = new int[found.length];
    @Nullable KeyValue[] rows = new KeyValue[ids.length];
    for (int i = 0; i < found.length; i++) {
      slots[i] = Arrays.binarySearch(ids, refs.id(i));
      rows[slots[i]] = found[i];
    }
    Use use = events ? Use.EVENTS : values.couldHold(refs.heapBytes()) ? Use.LATEST : Use.ONCE;
    for (int from = 0, to; from < ids.length; from = to) {
      to = endOfPiece(ordered, from);
      @Nullable KeyValue[] piece = Arrays.copyOfRange(rows, from, to);
      var _ = values.read(Arrays.copyOfRange(ids, from, to), piece, Long.MAX_VALUE, use);
      System.arraycopy(piece, 0, rows, from, piece.length);
      progress.run();
    }
    for (int i = 0; i < found.length; i++) {
      found[i] = found[i] == null ? rows[slots[i]] : found[i];
    }
  }

  private int endOfPiece(RowRefs refs, int from) {
    int end = Math.min(refs.count(), from + PIECE_ROWS);
    long size = refs.size(from);
    int to = from + 1;
    while (to < end && size + refs.size(to) <= pieceBytes) {
      size += refs.size(to++);
    }
    return to;
  }
}
