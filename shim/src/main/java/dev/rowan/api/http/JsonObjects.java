package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.Reservation;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Splits a request body into JSON objects, which may or may not be separated by whitespace. It
 * finds the end of an object by counting the braces outside strings, and leaves all other
 * validation to the parser. The number of buffered bytes is limited. Not thread-safe.
 */
final class JsonObjects {
  private static final int START_BYTES = 1024;

  /**
   * The maximum number of values in one object. Each parsed value needs memory, and no etcd request
   * needs this many.
   */
  private static final int VALUES_MAX = 100_000;

  private final int bytesMax;
  private final Reservation memory;
  private byte[] buffer = new byte[START_BYTES];
  private int begin;
  private int end;

  // These fields hold the scan position and state for the object that starts at offset "begin".
  private int scanOffset;
  private int depth;
  private int values;
  private boolean inString;
  private boolean escaped;

  /** Whether the last chunk of the body has arrived. */
  private boolean bodyEnded;

  /**
   * Creates a splitter that buffers at most {@code bytesMax} bytes at a time, reserving them from a
   * pool.
   */
  JsonObjects(int bytesMax, MemoryPool pool) {
    this.bytesMax = bytesMax;
    this.memory = pool.reservation(Account.BODIES);
  }

  /**
   * Appends a chunk of the body.
   *
   * @throws StatusException if the buffered bytes would exceed the limit or the free memory
   */
  void add(ByteBuf piece) throws StatusException {
    int bytes = piece.readableBytes();
    if (end - begin + bytes > bytesMax) {
      throw Status.RESOURCE_EXHAUSTED
          .withDescription("a message in the request body is larger than " + bytesMax + " bytes")
          .asException();
    }
    if (end + bytes > buffer.length) {
      makeRoom(bytes);
    }
    piece.getBytes(piece.readerIndex(), buffer, end, bytes);
    end += bytes;
  }

  private void makeRoom(int bytes) throws StatusException {
    int kept = end - begin;
    int needed = kept + bytes;
    int capacity =
        needed <= buffer.length ? buffer.length : Math.min(bytesMax, Math.max(needed, 2 * kept));
    int more = Math.max(0, capacity - buffer.length);
    if (!memory.tryResize(memory.bytes() + more)) {
      throw Status.RESOURCE_EXHAUSTED
          .withDescription("the server is buffering too many incomplete HTTP requests")
          .asException();
    }
    byte[] target = capacity == buffer.length ? buffer : new byte[capacity];
    System.arraycopy(buffer, begin, target, 0, kept);
    buffer = target;
    scanOffset -= begin;
    begin = 0;
    end = kept;
  }

  /** Marks the end of the body. */
  void end() {
    bodyEnded = true;
  }

  boolean ended() {
    return bodyEnded;
  }

  /**
   * Returns the next object, or null if no complete object is available.
   *
   * @throws StatusException if the next value is not an object, or if the body ended in the middle
   *     of an object
   */
  @Nullable ByteString next() throws StatusException {
    if (depth == 0) {
      skipSpace();
    }
    for (; scanOffset < end; scanOffset++) {
      if (closes(buffer[scanOffset])) {
        scanOffset++;
        values = 0;
        ByteString object = ByteString.copyFrom(buffer, begin, scanOffset - begin);
        begin = scanOffset;
        return object;
      }
      if (values > VALUES_MAX) {
        throw Status.RESOURCE_EXHAUSTED
            .withDescription("an object in the request body has more than 100000 values")
            .asException();
      }
    }
    if (bodyEnded && inObject()) {
      throw malformed("unexpected EOF");
    }
    return null;
  }

  private void skipSpace() throws StatusException {
    while (begin < end && isSpace(buffer[begin])) {
      begin++;
    }
    scanOffset = begin;
    if (begin < end && buffer[begin] != '{') {
      throw malformed("a JSON object is expected");
    }
  }

  private static boolean isSpace(byte b) {
    return b == ' ' || b == '\n' || b == '\r' || b == '\t';
  }

  private boolean closes(byte b) {
    if (inString) {
      if (escaped) {
        escaped = false;
      } else if (b == '\\') {
        escaped = true;
      } else if (b == '"') {
        inString = false;
      }
      return false;
    }
    switch (b) {
      case '"' -> inString = true;
      case '{' -> {
        depth++;
        values++;
      }
      case '}' -> depth--;
      case '[', ',' -> values++;
      default -> {}
    }
    return b == '}' && depth == 0;
  }

  /** Returns whether an object has started but is not yet complete. */
  boolean inObject() {
    return depth > 0;
  }

  /** Discards all buffered bytes and returns their memory to the pool. */
  void clear() {
    memory.close();
    buffer = new byte[0];
    begin = 0;
    end = 0;
    scanOffset = 0;
    depth = 0;
  }

  static StatusException malformed(String text) {
    return Status.INVALID_ARGUMENT.withDescription(text).asException();
  }
}
