package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.HttpConversionUtil;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One request on an HTTP/2 connection, and its response. Chunks of the body are queued here until
 * the exchange is ready for them, and the client may only send more once a chunk has been consumed.
 * Runs on the connection's event loop.
 */
final class HttpStream implements Responder {
  private final Http2ConnectionHandler handler;
  private final ChannelHandlerContext ctx;
  private final Http2Stream stream;
  private final IntConsumer bufferedBytes;
  private final Queue<ByteBuf> pieces = new ArrayDeque<>();

  private @Nullable Exchange exchange;
  private @Nullable String allowedOrigin;
  private @Nullable ScheduledFuture<?> deadline;
  private boolean wanted;
  private boolean bodyEnded;
  private boolean responseStarted;

  private @Nullable ChannelFuture lastWrite;

  /** Whether the response is sent without a body, regardless of its Content-Length. */
  private boolean headersOnly;

  HttpStream(
      Http2ConnectionHandler handler,
      ChannelHandlerContext ctx,
      Http2Stream stream,
      IntConsumer bufferedBytes) {
    this.handler = handler;
    this.ctx = ctx;
    this.stream = stream;
    this.bufferedBytes = bufferedBytes;
  }

  /** Starts serving the request once its headers have arrived. */
  void begin(Site site, Http2Headers headers, boolean end) throws Http2Exception {
    HttpRequest head = HttpConversionUtil.toHttpRequest(stream.id(), headers, true);
    headersOnly = head.method().equals(HttpMethod.HEAD);
    if (HttpUtil.is100ContinueExpected(head)) {
      Http2Headers continueHeaders = new DefaultHttp2Headers().status("100");
      var _ =
          handler
              .encoder()
              .writeHeaders(ctx, stream.id(), continueHeaders, 0, false, ctx.newPromise());
      handler.flush(ctx);
    }
    Route route = Route.of(site, head, ctx);
    allowedOrigin = route.allowedOrigin();
    exchange = route.exchange().apply(this);
    if (!route.streamingBody()) {
      deadline =
          loop()
              .schedule(
                  () -> reset(Http2Error.CANCEL),
                  HttpConnection.BODY_TIMEOUT.toNanos(),
                  TimeUnit.NANOSECONDS);
    }
    wanted = true;
    if (end) {
      ended();
    }
  }

  /** Queues a chunk of the request body. The buffer is released once it has been consumed. */
  void piece(ByteBuf piece) {
    pieces.add(piece);
    bufferedBytes.accept(piece.readableBytes());
    deliver();
  }

  /** Called when the whole request body has been received. */
  void ended() {
    bodyEnded = true;
    cancelDeadline();
    deliver();
  }

  private void deliver() {
    while (exchange != null && wanted && !pieces.isEmpty()) {
      wanted = false;
      ByteBuf piece = pieces.remove();
      int bytes = piece.readableBytes();
      try {
        exchange.body(piece);
      } finally {
        piece.release();
        bufferedBytes.accept(-bytes);
        consumeBytes(bytes);
      }
    }
    if (exchange != null && bodyEnded && pieces.isEmpty()) {
      bodyEnded = false;
      exchange.bodyEnd();
    }
  }

  /** Returns consumed bytes to the flow-control window, so that the client can send more. */
  private void consumeBytes(int bytes) {
    try {
      if (handler.connection().local().flowController().consumeBytes(stream, bytes)) {
        handler.flush(ctx);
      }
    } catch (Http2Exception e) {
      handler.onError(ctx, false, e);
    }
  }

  @Override
  public void requestNextChunk() {
    // Deliver the chunk in a separate task to avoid recursion, because an exchange may request the
    // next chunk while it handles this one.
    loop()
        .execute(() -> {
          wanted = true;
          deliver();
        });
  }

  @Override
  public EventExecutor loop() {
    return ctx.executor();
  }

  @Override
  public boolean writable() {
    return handler.connection().remote().flowController().isWritable(stream);
  }

  void writabilityChanged() {
    if (exchange != null && writable()) {
      exchange.writable();
    }
  }

  @Override
  public void respond(BufferedResponse answer) {
    HttpHeaders headers = new DefaultHttpHeaders();
    headers.set(HttpHeaderNames.CONTENT_LENGTH, answer.body().size());
    startResponse(answer.status(), headers, answer.headers());
    finish(
        headersOnly || answer.status().equals(HttpResponseStatus.NOT_MODIFIED)
            ? Unpooled.EMPTY_BUFFER
            : Unpooled.wrappedBuffer(answer.body().asReadOnlyByteBuffer()));
  }

  @Override
  public void line(ByteString json) {
    if (!responseStarted) {
      startResponse(HttpResponseStatus.OK, new DefaultHttpHeaders(), Gateway.HEADERS);
    }
    lastWrite =
        handler
            .encoder()
            .writeData(ctx, stream.id(), Gateway.line(json), 0, false, ctx.newPromise());
    handler.flush(ctx);
  }

  @Override
  public void whenWritten(Runnable task) {
    Objects.requireNonNull(lastWrite).addListener(_ -> task.run());
  }

  @Override
  public void end() {
    if (!responseStarted) {
      startResponse(HttpResponseStatus.OK, new DefaultHttpHeaders(), List.of());
    }
    finish(Unpooled.EMPTY_BUFFER);
  }

  private void startResponse(
      HttpResponseStatus status, HttpHeaders headers, List<BufferedResponse.Header> extraHeaders) {
    responseStarted = true;
    extraHeaders.forEach(header -> headers.set(header.name(), header.value()));
    StandardHeaders.add(headers, allowedOrigin, true, HttpVersion.HTTP_1_1);
    // The conversion drops the headers that are specific to an HTTP/1.1 connection.
    Http2Headers http2 = HttpConversionUtil.toHttp2Headers(headers, true);
    http2.status(status.codeAsText());
    var _ = handler.encoder().writeHeaders(ctx, stream.id(), http2, 0, false, ctx.newPromise());
  }

  /**
   * Sends the last part of the response. If the client is still sending its request, the stream is
   * then reset so that the client can stop.
   */
  private void finish(ByteBuf last) {
    exchange = null;
    boolean sending = stream.state().remoteSideOpen();
    lastWrite =
        handler
            .encoder()
            .writeData(ctx, stream.id(), last, 0, true, ctx.newPromise())
            .addListener(written -> {
              if (sending) {
                reset(Http2Error.NO_ERROR);
              }
            });
    handler.flush(ctx);
  }

  private void reset(Http2Error error) {
    var _ = handler.resetStream(ctx, stream.id(), error.code(), ctx.newPromise());
    handler.flush(ctx);
  }

  /** Called when either side has closed the stream. */
  void closed() {
    cancelDeadline();
    Exchange abandoned = exchange;
    exchange = null;
    if (abandoned != null) {
      abandoned.connectionClosed();
    }
    for (ByteBuf piece : pieces) {
      bufferedBytes.accept(-piece.readableBytes());
      piece.release();
    }
    pieces.clear();
  }

  private void cancelDeadline() {
    if (deadline != null) {
      deadline.cancel(false);
      deadline = null;
    }
  }
}
