package dev.rowan.api.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves pages and JSON on an HTTP/2 connection alongside gRPC calls, because reverse proxies and
 * browsers use one connection for everything. As in etcd, the content type distinguishes the two
 * kinds of request. Runs on the connection's event loop.
 */
final class HttpStreams extends Http2FrameListenerDecorator {
  private static final String GRPC = "application/grpc";

  private final HttpPipeline pipeline;
  private final Http2ConnectionHandler handler;
  private final IntConsumer bufferedBytes;
  private final Http2Connection.PropertyKey requests;

  private HttpStreams(
      HttpPipeline pipeline,
      Http2ConnectionHandler handler,
      IntConsumer bufferedBytes,
      Http2FrameListener grpc) {
    super(grpc);
    this.bufferedBytes = bufferedBytes;
    this.pipeline = pipeline;
    this.handler = handler;
    requests = handler.connection().newKey();
  }

  /**
   * Installs a listener that intercepts the non-gRPC streams of a connection. gRPC streams remain
   * with the existing handler.
   */
  static void install(
      HttpPipeline pipeline, Http2ConnectionHandler handler, IntConsumer bufferedBytes) {
    var streams =
        new HttpStreams(pipeline, handler, bufferedBytes, handler.decoder().frameListener());
    handler.decoder().frameListener(streams);
    handler.connection().addListener(streams.new Closing());
    handler.connection().remote().flowController().listener(streams::writabilityChanged);
  }

  private @Nullable HttpStream request(int streamId) {
    Http2Stream stream = handler.connection().stream(streamId);
    return stream == null ? null : stream.getProperty(requests);
  }

  private void writabilityChanged(Http2Stream stream) {
    HttpStream request = stream.getProperty(requests);
    if (request != null) {
      request.writabilityChanged();
    }
  }

  private final class Closing extends Http2ConnectionAdapter {
    @Override
    public void onStreamClosed(Http2Stream stream) {
      HttpStream request = stream.getProperty(requests);
      if (request != null) {
        request.closed();
      }
    }
  }

  /**
   * Handles a headers frame unless it belongs to a gRPC call, and returns whether it was handled.
   */
  private boolean handleIfNotGrpc(
      ChannelHandlerContext ctx, int streamId, Http2Headers headers, boolean end)
      throws Http2Exception {
    HttpStream known = request(streamId);
    if (known != null) {
      // A second headers frame contains trailers, which are ignored.
      known.ended();
      return true;
    }
    CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
    Http2Stream stream = handler.connection().stream(streamId);
    if (stream == null || (type != null && type.toString().startsWith(GRPC))) {
      return false;
    }
    HttpStream request = new HttpStream(handler, ctx, stream, bufferedBytes);
    stream.setProperty(requests, request);
    request.begin(pipeline.site(), headers, end);
    return true;
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx, int streamId, Http2Headers headers, int padding, boolean end)
      throws Http2Exception {
    if (!handleIfNotGrpc(ctx, streamId, headers, end)) {
      super.onHeadersRead(ctx, streamId, headers, padding, end);
    }
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int streamId,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean end)
      throws Http2Exception {
    if (!handleIfNotGrpc(ctx, streamId, headers, end)) {
      super.onHeadersRead(ctx, streamId, headers, dependency, weight, exclusive, padding, end);
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean end)
      throws Http2Exception {
    HttpStream request = request(streamId);
    if (request == null) {
      return super.onDataRead(ctx, streamId, data, padding, end);
    }
    if (data.isReadable()) {
      request.piece(data.retain());
    }
    if (end) {
      request.ended();
    }
    // Only the padding is consumed here. The stream consumes the data bytes once the chunk has been
    // processed.
    return padding;
  }

  @Override
  public void onRstStreamRead(ChannelHandlerContext ctx, int streamId, long error)
      throws Http2Exception {
    // Forward every stream reset to gRPC, which counts them and closes a connection that sends too
    // many.
    super.onRstStreamRead(ctx, streamId, error);
  }
}
