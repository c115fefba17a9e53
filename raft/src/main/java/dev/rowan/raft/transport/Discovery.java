package dev.rowan.raft.transport;

import com.google.protobuf.ByteString;
import dev.rowan.raft.DiscoveredMember;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerCalls;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Queries the process at an address for its identity. Used by a single thread, which blocks until
 * the query finishes.
 */
@ChannelHandler.Sharable
public final class Discovery extends SimpleChannelInboundHandler<ByteBuf> {
  private static final int FRAME_BYTES_MAX = PeerCalls.DESCRIPTION_BYTES_MAX + 1024;

  /**
   * The connect timeout. It allows for a lost first packet, which TCP retransmits after one second.
   */
  private static final Duration CONNECT_MAX = Duration.ofSeconds(2);

  /**
   * The delay before another connection is opened. A proxy may have accepted the earlier ones
   * before the member listened, and will then never answer them.
   */
  private static final Duration REDIAL_AFTER = Duration.ofSeconds(1);

  private final CompletableFuture<DiscoveredMember> answer = new CompletableFuture<>();

  private Discovery() {}

  public static DiscoveredMember ask(
      PeerAddress address,
      @Nullable PeerTls tls,
      Duration atMost,
      CompletableFuture<Void> cancelled)
      throws RaftException.NotDiscovered, InterruptedException {
    EventLoopGroup loop = PeerThreads.loop();
    try {
      return new Discovery().ask(loop, address, tls, atMost, cancelled);
    } catch (ExecutionException e) {
      throw new RaftException.NotDiscovered(address + ": " + PeerError.of(e).getMessage(), e);
    } catch (TimeoutException e) {
      throw new RaftException.NotDiscovered(address + ": no response within " + atMost, e);
    } finally {
      // This also closes the connections.
      var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
  }

  /** Dials again every second, and keeps the earlier connections, which may just be slow. */
  private DiscoveredMember ask(
      EventLoopGroup loop,
      PeerAddress address,
      @Nullable PeerTls tls,
      Duration atMost,
      CompletableFuture<Void> cancelled)
      throws ExecutionException, TimeoutException, InterruptedException {
    Duration connectMax = atMost.compareTo(CONNECT_MAX) < 0 ? atMost : CONNECT_MAX;
    var dialling =
        loop.scheduleAtFixedRate(
            () -> watch(PeerSockets.connect(loop, address, tls, connectMax, FRAME_BYTES_MAX, this)),
            0,
            REDIAL_AFTER.toMillis(),
            TimeUnit.MILLISECONDS);
    try {
      Object _ =
          CompletableFuture.anyOf(answer, cancelled).get(atMost.toMillis(), TimeUnit.MILLISECONDS);
      fail("cancelled");
      return answer.get();
    } finally {
      dialling.cancel(false);
    }
  }

  private void watch(ChannelFuture connecting) {
    connecting.addListener(done -> {
      if (!done.isSuccess()) {
        answer.completeExceptionally(done.cause());
      }
    });
    connecting.channel().closeFuture().addListener(closed -> fail("the connection was closed"));
  }

  private void fail(String why) {
    answer.completeExceptionally(new PeerError(PeerError.Code.UNREACHABLE, why));
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    var _ =
        context.writeAndFlush(
            Frame.encode(context.alloc(), Frame.DISCOVER, 1, Payload.ofLongs(Frame.MAGIC)));
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
    byte kind = frame.readByte();
    frame.skipBytes(Long.BYTES);
    if (kind == Frame.ERROR) {
      answer.completeExceptionally(PeerError.read(frame));
    } else if (kind == Frame.REPLY && frame.readableBytes() >= 2 * Long.BYTES) {
      answer.complete(
          new DiscoveredMember(
              frame.readLong(), frame.readLong(), ByteString.copyFrom(frame.nioBuffer())));
    } else {
      fail("the process at this address is not a member of a quorum");
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    answer.completeExceptionally(cause);
    var _ = context.close();
  }
}
