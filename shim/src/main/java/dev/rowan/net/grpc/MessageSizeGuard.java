package dev.rowan.net.grpc;

import dev.rowan.base.etcd.EtcdError;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rejects oversized messages with etcd's error text, because clients check for that text. gRPC's
 * own size check uses a different text, which can't be overridden.
 *
 * <p>Also counts open streams and partially received messages towards the connection's memory
 * usage, and rejects large requests while the connections have no memory left. Runs on the
 * connection's event loop.
 */
final class MessageSizeGuard extends Http2FrameListenerDecorator {
  /**
   * The size of the prefix of each message: a flag byte, followed by the big-endian message length.
   */
  private static final int PREFIX_BYTES = 5;

  /** Selects the length, which is in the last four of the five prefix bytes. */
  private static final long LENGTH_MASK = 0xffff_ffffL;

  private final Http2ConnectionHandler handler;
  private final Http2Connection connection;
  private final Http2Connection.PropertyKey messages;
  private final int messageBytesMax;
  private final ConnectionMemory memory;

  private MessageSizeGuard(
      Http2ConnectionHandler handler, int messageBytesMax, ConnectionMemory memory) {
    super(handler.decoder().frameListener());
    this.handler = handler;
    this.connection = handler.connection();
    this.messages = connection.newKey();
    this.messageBytesMax = messageBytesMax;
    this.memory = memory;
  }

  static void install(
      Http2ConnectionHandler handler, int messageBytesMax, ConnectionMemory memory) {
    var guard = new MessageSizeGuard(handler, messageBytesMax, memory);
    handler.decoder().frameListener(guard);
    handler.connection().addListener(guard.new Streams());
  }

  private final class Streams extends Http2ConnectionAdapter {
    @Override
    public void onStreamActive(Http2Stream stream) {
      stream.setProperty(messages, new Messages());
      memory.callOpened();
    }

    @Override
    public void onStreamClosed(Http2Stream stream) {
      Messages ended = stream.getProperty(messages);
      memory.callClosed();
      memory.addIncomplete(-ended.bufferedBytes);
    }
  }

  /**
   * Tracks the message boundaries of one stream. A message may start and end anywhere within a
   * frame.
   */
  private final class Messages {
    private int prefixBytes;
    private long length;
    private long bytesLeft;

    /** The number of bytes that gRPC has buffered for an incomplete message. */
    private long bufferedBytes;

    /** Scans a frame. Returns the error with which to reject the call, or null to continue. */
    @Nullable Status read(ByteBuf frame) {
      int at = frame.readerIndex();
      int end = frame.writerIndex();
      while (at < end) {
        if (bytesLeft > 0) {
          int skipped = (int) Math.min(bytesLeft, end - at);
          bytesLeft -= skipped;
          at += skipped;
        } else if (endsPrefix(frame.getUnsignedByte(at++)) && length > messageBytesMax) {
          return Limits.tooLarge(length, messageBytesMax);
        }
      }
      long waiting = bytesLeft > 0 ? length - bytesLeft : 0;
      memory.addIncomplete(waiting - bufferedBytes);
      bufferedBytes = waiting;
      return waiting < ConnectionMemory.LARGE_BYTES || memory.admitsIncomplete(waiting)
          ? null
          : EtcdError.TOO_MANY_REQUESTS.status();
    }

    private boolean endsPrefix(int next) {
      length = (length << Byte.SIZE | next) & LENGTH_MASK;
      prefixBytes = (prefixBytes + 1) % PREFIX_BYTES;
      if (prefixBytes > 0) {
        return false;
      }
      bytesLeft = length;
      return true;
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Http2Stream stream = connection.stream(streamId);
    if (stream != null) {
      Messages read = stream.getProperty(messages);
      Status error = read.read(data);
      if (error != null) {
        reject(ctx, stream, error);
        return data.readableBytes() + padding;
      }
    }
    return super.onDataRead(ctx, streamId, data, padding, endOfStream);
  }

  /**
   * Sends the error to the client, cancels the call, and discards any further data on the stream.
   */
  private void reject(ChannelHandlerContext ctx, Http2Stream stream, Status error)
      throws Http2Exception {
    Http2Headers status = new DefaultHttp2Headers();
    if (!stream.isHeadersSent()) {
      status.status("200").set("content-type", "application/grpc");
    }
    status
        .set("grpc-status", String.valueOf(error.getCode().value()))
        .set("grpc-message", String.valueOf(error.getDescription()));
    // Write failures can be ignored, because they mean that the connection and its streams are
    // closed.
    var _ = handler.encoder().writeHeaders(ctx, stream.id(), status, 0, true, ctx.newPromise());
    super.onRstStreamRead(ctx, stream.id(), Http2Error.CANCEL.code());
    var _ = handler.resetStream(ctx, stream.id(), Http2Error.NO_ERROR.code(), ctx.newPromise());
    ctx.flush();
  }
}
