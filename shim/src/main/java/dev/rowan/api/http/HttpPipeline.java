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
 * Sets up HTTP/1.1 connections, over TCP, TLS or unix sockets. Called on a connection's event loop
 * once its protocol is known. The caller then passes on the bytes that it has read. Turns off
 * automatic reading, because {@link HttpConnection} reads only when it has room. Safe for any
 * thread.
 */
public final class HttpPipeline implements HttpHandlers {
  /** Bytes of a request's first line. */
  static final int LINE_BYTES_MAX = 64 * 1024;

  /** Bytes of a request's headers. etcd allows 1 MiB, which no client needs. */
  static final int HEADERS_BYTES_MAX = 128 * 1024;

  /** Bytes of a body that are passed on at a time. */
  private static final int PIECE_BYTES_MAX = 64 * 1024;

  /** Time in which a client may read nothing of what is sent to it. */
  private static final Duration STALL_MAX = Duration.ofSeconds(60);

  private volatile Site site;

  /** Serves a site until {@link #serve} replaces it. */
  public HttpPipeline(Site site) {
    this.site = site;
  }

  /** Replaces the site, from the next request on each connection. */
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
                .setMaxChunkSize(PIECE_BYTES_MAX)),
        new FlowControlHandler(),
        new StalledWrites(),
        new HttpConnection(this));
  }

  Site site() {
    return site;
  }

  /**
   * Closes a connection whose client has stopped reading, because the bytes that wait for it take
   * memory. A connection for which nothing waits is left alone.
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
