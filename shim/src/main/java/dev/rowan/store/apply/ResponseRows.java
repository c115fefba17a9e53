package dev.rowan.store.apply;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.mvccpb.KeyValue;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of one answer in pieces, and counts their memory. An answer for which there is no
 * memory is rejected, so that it cannot end the process. Close it once the answer is sent: from
 * then on it counts as its connection's memory. For one thread.
 */
public final class ResponseRows implements AutoCloseable {
  /** Rows of a piece: about as many as a page that clients ask for. */
  private static final int PIECE_ROWS = 1_000;

  /** The same over a local file. Small pieces cost nothing there, and few are read twice. */
  static final int LOCAL_PIECE_ROWS = 128;

  /** Bytes for each row of a piece that is read whatever its size. A value may have 1.5 MiB. */
  private static final int ROW_BYTES_MAX = 2 << 20;

  /** An answer below this part of the limit is made even while large ones take all memory. */
  private static final int SMALL_PART = 64;

  private final ValueCache values;
  private final Runnable progress;
  private final long bytesMax;
  private final boolean events;
  private long bytes;

  /** Rejects an answer for which there is no memory. */
  public static final class NoMemory extends StatusRuntimeException {
    private static final long serialVersionUID = 1;

    private final boolean temporary;

    private NoMemory(Status status, boolean temporary) {
      super(status);
      this.temporary = temporary;
    }

    /** Whether the answer will fit once the other answers are sent. */
    public boolean temporary() {
      return temporary;
    }
  }

  public ResponseRows(ValueCache values, Runnable progress) {
    this(values, progress, values.responseBytesMax);
  }

  /**
   * Reads rows for an answer.
   *
   * @param progress runs after each piece, so that a long answer does not time out
   */
  public ResponseRows(ValueCache values, Runnable progress, long bytesMax) {
    this(values, progress, bytesMax, false);
  }

  /** Reads rows for a watcher's events. */
  public static ResponseRows ofEvents(ValueCache values, long bytesMax) {
    return new ResponseRows(values, () -> {}, bytesMax, true);
  }

  private ResponseRows(ValueCache values, Runnable progress, long bytesMax, boolean events) {
    this.events = events;
    this.values = values;
    this.progress = progress;
    this.bytesMax = bytesMax;
  }

  /** The rows with these ids, null for each one that is gone. */
  public @Nullable KeyValue[] read(long[] ids) throws LogException {
    @Nullable KeyValue[] found = new KeyValue[ids.length];
    read(ids, found);
    return found;
  }

  /** Fills the gaps in {@code found}, which has one place for each id. */
  void read(long[] ids, @Nullable KeyValue[] found) throws LogException {
    int pieceRowsMax = values.isLocal() ? LOCAL_PIECE_ROWS : PIECE_ROWS;
    long pieceBytesMax = values.pieceBytes();
    int pieceRowsMin = Math.clamp(pieceBytesMax / ROW_BYTES_MAX, 1, pieceRowsMax);
    int pieceRows = pieceRowsMax;
    int from = 0;
    while (from < ids.length) {
      int to = Math.min(from + pieceRows, ids.length);
      @Nullable KeyValue[] rows = Arrays.copyOfRange(found, from, to);
      long pieceBytes = rows.length <= pieceRowsMin ? Long.MAX_VALUE : pieceBytesMax;
      long[] piece = Arrays.copyOfRange(ids, from, to);
      boolean fit =
          events
              ? values.readEvents(piece, rows, pieceBytes)
              : values.read(piece, rows, pieceBytes);
      if (!fit) {
        pieceRows = pieceRowsMin;
        progress.run();
        continue;
      }
      System.arraycopy(rows, 0, found, from, rows.length);
      from = to;
      long more = ValueCache.heapBytes(rows);
      count(more);
      progress.run();
      if (more < pieceBytesMax / 4) {
        pieceRows = Math.min(pieceRowsMax, 2 * pieceRows);
      }
    }
  }

  /** Rejects an answer that is too large, in the words of etcd's gRPC library. */
  private void count(long more) {
    bytes += more;
    long held = values.responseBytes.addAndGet(more);
    if (bytes > bytesMax) {
      String text =
          "grpc: trying to send message larger than max (" + bytes + " vs. " + bytesMax + ")";
      throw new NoMemory(Status.RESOURCE_EXHAUSTED.withDescription(text), false);
    }
    if (held > bytesMax && bytes > bytesMax / SMALL_PART) {
      throw new NoMemory(EtcdError.TOO_MANY_REQUESTS.status(), true);
    }
  }

  /** Memory of the rows that were read. */
  long bytes() {
    return bytes;
  }

  @Override
  public void close() {
    values.responseBytes.addAndGet(-bytes);
    bytes = 0;
  }
}
