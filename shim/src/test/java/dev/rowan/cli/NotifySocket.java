package dev.rowan.cli;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainDatagramPacket;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A stand-in for the socket on which systemd waits for a service's readiness notification. */
public final class NotifySocket implements AutoCloseable {
  private static final int RECEIVED_SECONDS_MAX = 30;

  private final CompletableFuture<String> received = new CompletableFuture<>();
  private final MultiThreadIoEventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());

  /**
   * Opens the socket.
   *
   * @param name a path, or a zero byte followed by an abstract name
   */
  public NotifySocket(String name) {
    new Bootstrap()
        .group(loop)
        .channel(EpollDomainDatagramChannel.class)
        .handler(
            new SimpleChannelInboundHandler<DomainDatagramPacket>() {
              @Override
              protected void channelRead0(ChannelHandlerContext c, DomainDatagramPacket packet) {
                received.complete(packet.content().toString(StandardCharsets.US_ASCII));
              }
            })
        .bind(new DomainSocketAddress(name))
        .syncUninterruptibly();
  }

  /** Waits for the first message, and returns it. */
  public String received() throws InterruptedException, ExecutionException, TimeoutException {
    return received.get(RECEIVED_SECONDS_MAX, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    loop.close();
  }
}
