package dev.rowan.store.apply;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.host.ResponseMemory;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of one response in pieces, and accounts for their memory. A response that doesn't
 * fit into the memory budget is rejected, so that it cannot crash the process. Close this object
 * once the response is sent, because the memory is then charged to the connection. Not thread-safe.
 */
public final class ResponseRows implements AutoCloseable {
  /**
   * The maximum number of rows read in one piece, which is about the page size that clients
   * request.
   */
  private static final int PIECE_ROWS = 1_000;

  /**
   * The maximum number of rows per read from a local file. Extra queries are cheap there, and a
   * smaller read wastes less work if it has to be repeated.
   */
  static final int LOCAL_PIECE_ROWS = 128;

  /**
   * The worst-case row size, given that a value may be as large as 1.5 MiB. It determines how many
   * rows can safely be read without a size limit.
   */
  private static final int ROW_BYTES_MAX = 2 << 20;

  /** The heap that a row needs if it has no value and shares its key with the index. */
  private static final long BARE_ROW_BYTES = 96;

  /** The heap that the encoded event of a deletion needs, excluding its key. */
  private static final long DELETION_EVENT_BYTES = 128;

  private final ValueCache values;
  private final Runnable progress;
  private final long bytesMax;
  private final boolean events;
  private long bytes;

  /** The part of {@link #bytes} that was reserved for rows that haven't been read. */
  private long reservedBytes;

  /** Thrown if there is not enough memory for a response or a deletion. */
  public static final class NoMemory extends StatusRuntimeException {
    private static final long serialVersionUID = 1;

    private final boolean temporary;

    NoMemory(Status status, boolean temporary) {
      super(status);
      this.temporary = temporary;
    }

    /** Returns whether the request will fit once the other responses have been sent. */
    public boolean temporary() {
      return temporary;
    }
  }

  public ResponseRows(ValueCache values, Runnable progress) {
    this(values, progress, values.responses().bytesMax());
  }

  /**
   * Creates a reader for the rows of one response.
   *
   * @param progress runs after each piece, so that a large response does not time out
   */
  public ResponseRows(ValueCache values, Runnable progress, long bytesMax) {
    this(values, progress, bytesMax, false);
  }

  /**
   * Creates a reader for the rows of a watcher's events. Their limit is half of that for other
   * responses, because encoding an event copies its value.
   */
  public static ResponseRows ofEvents(ValueCache values) {
    return new ResponseRows(values, () -> {}, values.responses().bytesMax() / 2, true);
  }

  private ResponseRows(ValueCache values, Runnable progress, long bytesMax, boolean events) {
    this.events = events;
    this.values = values;
    this.progress = progress;
    this.bytesMax = bytesMax;
  }

  /**
   * Reserves the minimum memory for rows that are being selected from the index. A response that
   * contains only keys needs nothing more.
   */
  public void reserve(int rows) {
    reservedBytes += rows * BARE_ROW_BYTES;
    count(rows * BARE_ROW_BYTES);
  }

  /**
   * Reserves the memory for the events of deletions that have no row to read. Only half of it is
   * counted, because the limit for events allows for a copy that these events don't need.
   *
   * @param keyBytes the total length of the deleted keys
   */
  public void reserveDeletions(long deletions, long keyBytes) {
    count((deletions * DELETION_EVENT_BYTES + keyBytes) / 2);
  }

  /** Returns the rows with the given ids, with null for each row that has been pruned. */
  public @Nullable KeyValue[] read(long[] ids) throws LogException {
    @Nullable KeyValue[] found = new KeyValue[ids.length];
    read(ids, found);
    return found;
  }

  /** Reads the rows that are still null in {@code found}, which has one element for each id. */
  void read(long[] ids, @Nullable KeyValue[] found) throws LogException {
    int pieceRowsMax = values.isLocal() ? LOCAL_PIECE_ROWS : PIECE_ROWS;
    long pieceBytesMax = values.pieceBytes();
    int pieceRowsMin = Math.clamp(pieceBytesMax / ROW_BYTES_MAX, 1, pieceRowsMax);
    int pieceRows = pieceRowsMax;
    int from = 0;
    while (from < ids.length) {
      int to = Math.min(from + pieceRows, ids.length);
      @Nullable KeyValue[] rows = Arrays.copyOfRange(found, from, to);
      long[] piece = Arrays.copyOfRange(ids, from, to);
      if (rows.length <= pieceRowsMin) {
        fetchSmallestPiece(piece, rows, pieceBytesMax);
      } else if (!fetch(piece, rows, pieceBytesMax)) {
        pieceRows = pieceRowsMin;
        progress.run();
        continue;
      }
      System.arraycopy(rows, 0, found, from, rows.length);
      from = to;
      long more = ValueCache.heapBytes(rows);
      long covered = Math.min(reservedBytes, Math.min(more, rows.length * BARE_ROW_BYTES));
      reservedBytes -= covered;
      count(more - covered);
      progress.run();
      if (more < pieceBytesMax / 4) {
        pieceRows = Math.min(pieceRowsMax, 2 * pieceRows);
      }
    }
  }

  private boolean fetch(long[] ids, @Nullable KeyValue[] rows, long bytesMax) throws LogException {
    return events ? values.readEvents(ids, rows, bytesMax) : values.read(ids, rows, bytesMax);
  }

  /**
   * Fetches a piece that can't be split. On a small heap, even a single row can exceed the size of
   * a piece, so the memory for fetching it is reserved in advance.
   */
  private void fetchSmallestPiece(long[] ids, @Nullable KeyValue[] rows, long pieceBytesMax)
      throws LogException {
    boolean fits = values.isLocal() || pieceBytesMax >= ROW_BYTES_MAX;
    if (fetch(ids, rows, fits ? Long.MAX_VALUE : pieceBytesMax)) {
      return;
    }
    long fetchBytes = values.fetchBytes(ids);
    ResponseMemory memory = values.responses();
    long available = memory.bytesMax();
    if (bytes + fetchBytes > available) {
      throw new NoMemory(ResponseMemory.tooLarge(bytes + fetchBytes, available), false);
    }
    if (!memory.tryAdd(fetchBytes)) {
      throw new NoMemory(EtcdError.TOO_MANY_REQUESTS.status(), true);
    }
    try {
      var _ = fetch(ids, rows, Long.MAX_VALUE);
    } finally {
      var _ = memory.add(-fetchBytes);
    }
  }

  /** Accounts for additional memory, and rejects the response if there isn't enough. */
  private void count(long more) {
    bytes += more;
    long held = values.responses().add(more);
    if (bytes > bytesMax) {
      throw new NoMemory(ResponseMemory.tooLarge(bytes, bytesMax), false);
    }
    if (bytes > ResponseMemory.smallBytesMax(bytesMax)
        && held > Math.min(bytesMax, values.responses().totalBytesMax())) {
      throw new NoMemory(EtcdError.TOO_MANY_REQUESTS.status(), true);
    }
  }

  /** Returns the memory used by the rows that have been read, in bytes. */
  long bytes() {
    return bytes;
  }

  @Override
  public void close() {
    var _ = values.responses().add(-bytes);
    bytes = 0;
    reservedBytes = 0;
  }
}
