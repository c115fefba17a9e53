package dev.rowan.net.grpc;

import dev.rowan.net.grpc.Negotiator.GrpcConnection;
import dev.rowan.net.tls.RecentHandshakeFailures;
import dev.rowan.support.Throttle;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.ssl.SslHandler;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes HTTP/2 from HTTP/1.1 by the first bytes of a connection (H-1), which are either the
 * HTTP/2 preface or a request method. Ignores the protocol negotiated by TLS, because some clients
 * don't negotiate one. Closes connections that use neither protocol. Runs on the connection's event
 * loop.
 */
final class ProtocolDetection extends ProtocolDetector {
  private static final Logger LOG = LoggerFactory.getLogger(ProtocolDetection.class);
  private static final Throttle WARNINGS = new Throttle(Duration.ofSeconds(1));
  private static final RecentHandshakeFailures REASONS = new RecentHandshakeFailures();
  private static final ByteBuf PREFACE = Http2CodecUtil.connectionPrefaceBuf();

  /**
   * The maximum number of bytes that a client may send while it waits for the server to become
   * ready. HTTP/2 lets a client send 64 KiB of data, plus headers, before the server's first frame.
   */
  private static final int HELD_BYTES_MAX = 96 * 1024;

  private final boolean secured;

  ProtocolDetection(ConnectionSetup setup, @Nullable GrpcConnection grpc, boolean secured) {
    super(setup, grpc);
    this.secured = secured;
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    int known = Math.min(in.readableBytes(), PREFACE.readableBytes());
    boolean http2 = ByteBufUtil.equals(in, in.readerIndex(), PREFACE, PREFACE.readerIndex(), known);
    byte first = in.getByte(in.readerIndex());
    HttpConnections http = setup.http();
    if (http2 && known < PREFACE.readableBytes()) {
      // The rest of the preface has not arrived yet.
      return;
    }
    if (http2 && grpc != null) {
      if (!setup.held().hold(ctx.channel())) {
        begin(ctx, grpc);
      } else if (in.readableBytes() <= HELD_BYTES_MAX) {
        stopTimer();
      } else {
        in.skipBytes(in.readableBytes());
        close(ctx);
      }
    } else if (!http2 && http != null && first >= 'A' && first <= 'Z') {
      if (grpc != null) {
        grpc.removeGrpcHandlers(ctx);
      }
      http.serve(ctx.pipeline());
      ctx.pipeline().remove(this);
    } else {
      in.skipBytes(in.readableBytes());
      close(ctx);
    }
  }

  private void begin(ChannelHandlerContext ctx, GrpcConnection connection) {
    connection.begin(ctx, session(ctx), setup.http());
    ctx.pipeline().remove(this);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof HeldConnections.Release && grpc != null) {
      begin(ctx, grpc);
    } else {
      super.userEventTriggered(ctx, event);
    }
  }

  private @Nullable SSLSession session(ChannelHandlerContext ctx) {
    return secured ? ctx.pipeline().get(SslHandler.class).engine().getSession() : null;
  }

  /** Logs the error and closes the connection. The usual cause is a failed TLS handshake. */
  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    String reason = String.valueOf(cause.getMessage());
    boolean isNew = cause.getCause() instanceof SSLHandshakeException && REASONS.isNew(reason);
    if (WARNINGS.tryAcquire() || isNew) {
      LOG.atWarn()
          .addKeyValue("client", ctx.channel().remoteAddress())
          .addKeyValue("error", reason)
          .log("rejected a connection");
    }
    close(ctx);
  }
}
