package dev.rowan.net.grpc;

import dev.rowan.net.grpc.Negotiator.GrpcConnection;
import dev.rowan.net.tls.TlsContexts;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes TLS from plaintext by the first byte of a connection, and sets up TLS. The TLS
 * context is obtained on another thread, because it may have to be loaded from files. Reading from
 * the connection is paused in the meantime. Runs on the connection's event loop.
 */
final class TlsDetection extends ProtocolDetector {
  /** First byte of a TLS handshake. */
  private static final int HANDSHAKE = 0x16;

  private final TlsContexts tls;
  private boolean contextRequested;

  TlsDetection(ConnectionSetup setup, TlsContexts tls, @Nullable GrpcConnection grpc) {
    super(setup, grpc);
    this.tls = tls;
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    if (contextRequested) {
      return;
    }
    if (in.getUnsignedByte(in.readerIndex()) == HANDSHAKE) {
      contextRequested = true;
      ctx.channel().config().setAutoRead(false);
      requestContext(ctx);
    } else if (setup.plain()) {
      ctx.pipeline().replace(this, null, setup.protocol(grpc, false));
    } else {
      in.skipBytes(in.readableBytes());
      close(ctx);
    }
  }

  private void requestContext(ChannelHandlerContext ctx) {
    try {
      tls.executor()
          .execute(() -> {
            SslContext context = tls.current(grpc != null && setup.held().areReleased());
            ctx.executor().execute(() -> secure(ctx, context));
          });
    } catch (RejectedExecutionException e) {
      // The server is stopping.
      close(ctx);
    }
  }

  private void secure(ChannelHandlerContext ctx, SslContext context) {
    if (ctx.isRemoved() || !ctx.channel().isActive()) {
      return;
    }
    SslHandler handler = context.newHandler(ctx.alloc(), tls.executor());
    handler.setHandshakeTimeoutMillis(setup.beginMax().toMillis());
    handler
        .handshakeFuture()
        .addListener(done -> {
          if (done.isSuccess()) {
            tls.established(handler.engine().getSession());
          }
        });
    ctx.pipeline().addAfter(ctx.name(), null, setup.protocol(grpc, true));
    // The handshake bytes received so far are passed on to the new handler.
    ctx.pipeline().replace(this, null, handler);
    ctx.channel().config().setAutoRead(true);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    close(ctx);
  }
}
