package dev.rowan.net.grpc;

import dev.rowan.net.grpc.Negotiator.GrpcConnection;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects a connection's protocol by its first bytes, and then leaves the pipeline. Closes the
 * connection if the bytes do not arrive in time. Keeps gRPC's own events until gRPC's handler is
 * installed.
 */
abstract class Detection extends ByteToMessageDecoder {
  final ConnectionSetup setup;
  final @Nullable GrpcConnection grpc;
  private @Nullable ScheduledFuture<?> tooLate;

  Detection(ConnectionSetup setup, @Nullable GrpcConnection grpc) {
    this.setup = setup;
    this.grpc = grpc;
  }

  @Override
  public final void handlerAdded(ChannelHandlerContext ctx) {
    tooLate =
        ctx.executor().schedule(() -> close(ctx), setup.beginMax().toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  protected final void handlerRemoved0(ChannelHandlerContext ctx) {
    stopTimer();
  }

  /** Lets the connection wait, because its protocol is known but not served yet. */
  final void stopTimer() {
    if (tooLate != null) {
      tooLate.cancel(false);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (grpc == null || !grpc.keeps(event)) {
      ctx.fireUserEventTriggered(event);
    }
  }

  /** If closing fails, the connection is closed already. */
  static void close(ChannelHandlerContext ctx) {
    var _ = ctx.close();
  }
}
