package dev.rowan.cli;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies systemd that the server is ready. Without this notification, systemd eventually kills a
 * unit of {@code Type=notify}, such as etcd's.
 */
public final class Systemd {
  /** The environment variable that contains the path of systemd's notification socket. */
  static final String SOCKET = "NOTIFY_SOCKET";

  private static final Logger LOG = LoggerFactory.getLogger(Systemd.class);
  private static final String READY = "READY=1";

  private Systemd() {}

  /**
   * Sends the readiness notification.
   *
   * @param socket the value of {@link #SOCKET}: a path, or @ followed by an abstract name. It is
   *     empty if systemd isn't waiting for a notification.
   */
  static void ready(String socket) {
    if (socket.isEmpty()) {
      return;
    }
    if (!Epoll.isAvailable()) {
      // Netty's epoll transport is required, because Java itself doesn't support Unix datagram
      // sockets.
      LOG.warn("systemd cannot be notified without Netty's epoll: set Type=exec in the unit");
      return;
    }
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    try {
      Channel channel =
          new Bootstrap()
              .group(loop)
              .channel(EpollDomainDatagramChannel.class)
              .handler(new ChannelInboundHandlerAdapter())
              .connect(new DomainSocketAddress(socket.replaceFirst("^@", "\0")))
              .sync()
              .channel();
      channel.writeAndFlush(Unpooled.copiedBuffer(READY, StandardCharsets.US_ASCII)).sync();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      // Netty throws the system call's error as an undeclared checked exception.
      LOG.atWarn().setCause(e).log("could not notify systemd that the server is ready");
    } finally {
      var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
  }
}
