package dev.rowan.api.http;

import dev.rowan.net.grpc.HttpHandlers;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.flow.FlowControlHandler;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/**
 * Sets up HTTP/1.1 connections over TCP, TLS or unix sockets. It is called on a connection's event
 * loop once the protocol is known, and the caller then forwards the bytes that it has already read.
 * Automatic reading is turned off, because {@link HttpConnection} reads only when it is ready for
 * more data. Thread-safe.
 */
public final class HttpPipeline implements HttpHandlers {
  /** The maximum length of the request line, in bytes. */
  static final int LINE_BYTES_MAX = 64 * 1024;

  /**
   * The maximum size of a request's headers, in bytes. etcd allows 1 MiB, which no client needs.
   */
  static final int HEADERS_BYTES_MAX = 128 * 1024;

  /** The maximum size of the chunks in which a request body is delivered, in bytes. */
  private static final int CHUNK_BYTES_MAX = 64 * 1024;

  /** How long a client may stop reading before its connection is closed. */
  private static final Duration STALL_MAX = Duration.ofSeconds(60);

  private volatile Site site;

  /** Creates a pipeline that serves the given {@link Site} until {@link #serve} replaces it. */
  public HttpPipeline(Site site) {
    this.site = site;
  }

  /**
   * Replaces the {@link Site} that is served. The change takes effect with the next request on each
   * connection.
   */
  public void serve(Site next) {
    site = next;
  }

  @Override
  public void serve(Http2ConnectionHandler connection, IntConsumer held) {
    HttpStreams.install(this, connection, held);
  }

  @Override
  public void serve(ChannelPipeline pipeline) {
    pipeline.channel().config().setAutoRead(false);
    pipeline.addLast(
        new HttpServerCodec(
            new HttpDecoderConfig()
                .setMaxInitialLineLength(LINE_BYTES_MAX)
                .setMaxHeaderSize(HEADERS_BYTES_MAX)
                .setMaxChunkSize(CHUNK_BYTES_MAX)),
        new FlowControlHandler(),
        new StalledWrites(),
        new HttpConnection(this));
  }

  Site site() {
    return site;
  }

  /**
   * Closes a connection whose client has stopped reading, because its pending writes consume
   * memory. An idle connection without pending writes stays open.
   */
  private static final class StalledWrites extends IdleStateHandler {
    StalledWrites() {
      super(true, 0, STALL_MAX.toSeconds(), 0, TimeUnit.SECONDS);
    }

    @Override
    protected void channelIdle(ChannelHandlerContext ctx, IdleStateEvent event) {
      ChannelOutboundBuffer waiting = ctx.channel().unsafe().outboundBuffer();
      if (waiting != null && !waiting.isEmpty()) {
        var _ = ctx.close();
      }
    }
  }
}
