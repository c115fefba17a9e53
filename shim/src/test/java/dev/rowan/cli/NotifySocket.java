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

/** The socket at which systemd waits until a service is ready. */
public final class NotifySocket implements AutoCloseable {
  private static final int RECEIVED_SECONDS_MAX = 30;

  private final CompletableFuture<String> received = new CompletableFuture<>();
  private final MultiThreadIoEventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());

  /**
   * Opens it.
   *
   * @param name a path, or an abstract name after a byte 0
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

  /** The first message, which is waited for. */
  public String received() throws InterruptedException, ExecutionException, TimeoutException {
    return received.get(RECEIVED_SECONDS_MAX, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    loop.close();
  }
}
