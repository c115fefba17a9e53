package dev.rowan.store.request;

import dev.rowan.base.memory.Sized;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * An encoded WatchResponse, stored as a list of byte arrays. Because encoded protobuf fields can be
 * concatenated, all watchers of an event share the bytes of the event and of the header. Only the
 * watch id is encoded separately for each watcher.
 */
public final class WatchFrame implements Sized {
  private final List<byte[]> pieces = new ArrayList<>(4);
  private int size;

  /**
   * Appends a piece of the encoded message. The array must not be modified, because other frames
   * may share it.
   */
  public WatchFrame add(byte[] piece) {
    if (piece.length > 0) {
      pieces.add(piece);
      size += piece.length;
    }
    return this;
  }

  @Override
  public int size() {
    return size;
  }

  /** Passes the encoded bytes of a frame to gRPC. */
  public static final class Marshaller implements MethodDescriptor.Marshaller<WatchFrame> {
    @Override
    public InputStream stream(WatchFrame frame) {
      return new FrameStream(frame);
    }

    @Override
    public WatchFrame parse(InputStream stream) {
      throw new UnsupportedOperationException("the server never parses watch responses");
    }
  }

  /**
   * Lets gRPC determine the length of a message and copy its pieces without an intermediate buffer.
   */
  private static final class FrameStream extends InputStream implements KnownLength, Drainable {
    private final WatchFrame frame;
    private ByteArrayInputStream rest = new ByteArrayInputStream(new byte[0]);
    private int next;

    FrameStream(WatchFrame frame) {
      this.frame = frame;
    }

    @Override
    public int available() {
      return frame.size;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      for (byte[] piece : frame.pieces) {
        target.write(piece);
      }
      return frame.size;
    }

    @Override
    public int read() {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) {
      int n = rest.read(target, offset, length);
      while (n < 0 && next < frame.pieces.size()) {
        rest = new ByteArrayInputStream(frame.pieces.get(next++));
        n = rest.read(target, offset, length);
      }
      return n;
    }
  }
}
