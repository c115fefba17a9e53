package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import dev.rowan.net.grpc.ClientPort;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP/1.1 connection, which serves its requests sequentially. While responding to one request,
 * it already reads the next request's headers, because only a read can detect a disconnect. Runs on
 * the connection's event loop.
 */
final class HttpConnection extends ExchangeConnection {
  private static final Logger log = LoggerFactory.getLogger(HttpConnection.class);

  /** The time limit for receiving the headers of the first request. */
  static final Duration HEAD_TIMEOUT = Duration.ofSeconds(30);

  /** The maximum idle time between a response and the next request. etcd uses the same value. */
  static final Duration IDLE_MAX = Duration.ofMinutes(5);

  /** The time limit for receiving a request body. It doesn't apply to streams. */
  static final Duration BODY_TIMEOUT = Duration.ofSeconds(60);

  /** The time limit for receiving the rest of a request body after the response has been sent. */
  private static final Duration LINGER_MAX = Duration.ofSeconds(5);

  /**
   * The progress of the current request and its response. The response to a stream starts while the
   * request body is still arriving, and so may any error response.
   *
   * <pre>
   *          head              last chunk           response starts           response sent
   * WAITING ─────► RECEIVING ────────────► RECEIVED ──────────────► ANSWERING ────────────► WAITING
   *                    │                                                ▲
   *                    │ response starts          last chunk            │
   *                    └─────────────► STREAMING ───────────────────────┘
   *                                        │ response sent
   *                                        ▼
   *                                    LINGERING ──── last chunk ────► closed
   * </pre>
   *
   * <p>Input that is not valid HTTP is rejected like a request whose body is still arriving,
   * because the start of the next request can't be determined. If a response has already started,
   * the connection is closed instead.
   */
  private enum State {
    WAITING,
    RECEIVING,
    RECEIVED,
    STREAMING,
    ANSWERING,

    /**
     * The rest of the request body is read and discarded, because closing a connection with unread
     * bytes can prevent the response from reaching the client.
     */
    LINGERING;

    boolean responseStarted() {
      return this == STREAMING || this == ANSWERING;
    }
  }

  private final HttpPipeline pipeline;
  private State state = State.WAITING;
  private @Nullable ScheduledFuture<?> deadline;

  /** The head of the next request, if it arrived before the current response was sent. */
  private @Nullable HttpRequest next;

  // The following fields describe the current request.
  private HttpVersion version = HttpVersion.HTTP_1_1;
  private @Nullable String allowedOrigin;
  private boolean keepAlive;

  HttpConnection(HttpPipeline pipeline) {
    this.pipeline = pipeline;
  }

  @Override
  void open() {
    closeAfter(HEAD_TIMEOUT);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    cancelDeadline();
  }

  private void closeAfter(Duration time) {
    cancelDeadline();
    deadline = loop().schedule(this::close, time.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void cancelDeadline() {
    if (deadline != null) {
      deadline.cancel(false);
      deadline = null;
    }
  }

  private void close() {
    var _ = context().close();
  }

  @Override
  void received(Object message) {
    if (state == State.LINGERING) {
      if (message instanceof LastHttpContent) {
        close();
      } else {
        requestNextChunk();
      }
    } else if (message instanceof HttpRequest request) {
      if (state == State.WAITING) {
        begin(request);
      } else {
        next = request;
      }
    } else if (message instanceof HttpContent content && exchange != null) {
      body(content, exchange);
    }
  }

  private void begin(HttpRequest request) {
    if (request.decoderResult().isFailure()) {
      reject(request.decoderResult().cause());
      return;
    }
    state = State.RECEIVING;
    version = request.protocolVersion();
    keepAlive = HttpUtil.isKeepAlive(request);
    Route route = Route.of(pipeline.site(), request, context());
    allowedOrigin = route.allowedOrigin();
    exchange = route.exchange().apply(this);
    if (route.streamingBody()) {
      cancelDeadline();
    } else {
      closeAfter(BODY_TIMEOUT);
    }
    if (HttpUtil.is100ContinueExpected(request)) {
      var _ =
          context()
              .writeAndFlush(
                  new DefaultFullHttpResponse(
                      HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER));
    }
    requestNextChunk();
  }

  private void body(HttpContent content, Exchange current) {
    if (content.decoderResult().isFailure()) {
      reject(content.decoderResult().cause());
      return;
    }
    if (content.content().isReadable()) {
      current.body(content.content());
    } else {
      requestNextChunk();
    }
    if (content instanceof LastHttpContent) {
      bodyEnd(current);
    }
  }

  private void bodyEnd(Exchange current) {
    if (state == State.LINGERING) {
      // The request was rejected on the last chunk of its body, so there is nothing left to read.
      close();
      return;
    }
    state = state == State.STREAMING ? State.ANSWERING : State.RECEIVED;
    cancelDeadline();
    current.bodyEnd();
    requestNextChunk();
  }

  private void reject(@Nullable Throwable cause) {
    boolean tooLong =
        cause instanceof TooLongHttpHeaderException || cause instanceof TooLongHttpLineException;
    HttpResponseStatus status =
        tooLong
            ? HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE
            : HttpResponseStatus.BAD_REQUEST;
    abandon();
    if (state.responseStarted()) {
      close();
    } else {
      allowedOrigin = null;
      respond(BufferedResponse.error(status, status.toString()));
    }
  }

  @Override
  public void respond(BufferedResponse answer) {
    var response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            answer.status(),
            Unpooled.wrappedBuffer(answer.body().asReadOnlyByteBuffer()));
    HttpUtil.setContentLength(response, answer.body().size());
    answer.headers().forEach(header -> response.headers().set(header.name(), header.value()));
    startResponse(response);
    send(response).addListener(this::sent);
  }

  @Override
  public void line(ByteString json) {
    if (!state.responseStarted()) {
      beginLines(true);
    }
    var _ = send(new DefaultHttpContent(Gateway.line(json)));
  }

  @Override
  public void end() {
    if (!state.responseStarted()) {
      beginLines(false);
    }
    context().writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT).addListener(this::sent);
  }

  private void beginLines(boolean any) {
    var response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    if (any) {
      Gateway.HEADERS.forEach(header -> response.headers().set(header.name(), header.value()));
    }
    if (version.equals(HttpVersion.HTTP_1_0)) {
      // HTTP/1.0 has no chunked encoding, so closing the connection marks the end of the response.
      keepAlive = false;
    } else {
      HttpUtil.setTransferEncodingChunked(response, true);
    }
    startResponse(response);
    var _ = context().write(response);
  }

  private void startResponse(HttpResponse response) {
    state = state == State.RECEIVED ? State.ANSWERING : State.STREAMING;
    keepAlive &= state == State.ANSWERING || HttpUtil.isTransferEncodingChunked(response);
    keepAlive &= HttpUtil.isKeepAlive(response);
    StandardHeaders.add(response.headers(), allowedOrigin, keepAlive, version);
  }

  private void sent(Future<? super Void> written) {
    exchange = null;
    if (!written.isSuccess()) {
      close();
    } else if (state == State.STREAMING) {
      linger();
    } else if (!keepAlive) {
      close();
    } else {
      nextRequest();
    }
  }

  /**
   * Signals the end of the response to the client, and discards any data that the client still
   * sends.
   */
  private void linger() {
    state = State.LINGERING;
    closeAfter(LINGER_MAX);
    boolean tls = context().pipeline().get(SslHandler.class) != null;
    if (!tls && context().channel() instanceof DuplexChannel channel) {
      var _ = channel.shutdownOutput();
    }
    requestNextChunk();
  }

  /** Serves the next request, which may have arrived already. */
  private void nextRequest() {
    state = State.WAITING;
    closeAfter(IDLE_MAX);
    HttpRequest request = next;
    next = null;
    if (request == null) {
      requestNextChunk();
    } else {
      begin(request);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof ClientPort.Drain) {
      keepAlive = false;
      if (exchange == null) {
        close();
      }
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (!(cause instanceof IOException)) {
      log.atWarn().setCause(cause).log("an HTTP connection failed");
    }
    close();
  }
}
