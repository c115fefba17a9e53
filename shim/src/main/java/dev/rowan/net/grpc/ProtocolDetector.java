package dev.rowan.net.grpc;

import dev.rowan.net.grpc.Negotiator.GrpcConnection;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects a connection's protocol from its first bytes, and then removes itself from the pipeline.
 * Closes the connection if those bytes do not arrive in time. gRPC's own events are held back until
 * gRPC's handler is installed.
 */
abstract class ProtocolDetector extends ByteToMessageDecoder {
  final ConnectionSetup setup;
  final @Nullable GrpcConnection grpc;
  private @Nullable ScheduledFuture<?> timeout;

  ProtocolDetector(ConnectionSetup setup, @Nullable GrpcConnection grpc) {
    this.setup = setup;
    this.grpc = grpc;
  }

  @Override
  public final void handlerAdded(ChannelHandlerContext ctx) {
    timeout =
        ctx.executor().schedule(() -> close(ctx), setup.beginMax().toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  protected final void handlerRemoved0(ChannelHandlerContext ctx) {
    stopTimer();
  }

  /**
   * Cancels the detection timeout once the protocol is known, because the connection may still have
   * to wait for the server to become ready.
   */
  final void stopTimer() {
    if (timeout != null) {
      timeout.cancel(false);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (grpc == null || !grpc.saveIfNegotiationEvent(event)) {
      ctx.fireUserEventTriggered(event);
    }
  }

  /**
   * Closes the connection. The result is ignored, because closing fails only if the connection is
   * already closed.
   */
  static void close(ChannelHandlerContext ctx) {
    var _ = ctx.close();
  }
}
