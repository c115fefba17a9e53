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
 * Tells systemd that the server is ready. A unit of {@code Type=notify}, such as etcd's, is killed
 * after a while if nobody does.
 */
public final class Systemd {
  /** The variable with the path of systemd's socket. */
  static final String SOCKET = "NOTIFY_SOCKET";

  private static final Logger LOG = LoggerFactory.getLogger(Systemd.class);
  private static final String READY = "READY=1";

  private Systemd() {}

  /**
   * Says that the server is ready.
   *
   * @param socket from {@link #SOCKET}; a path, or @ and an abstract name. Empty if systemd doesn't
   *     wait
   */
  static void ready(String socket) {
    if (socket.isEmpty()) {
      return;
    }
    if (!Epoll.isAvailable()) {
      // Java itself has no unix sockets for datagrams.
      LOG.warn("systemd cannot be notified without Netty's epoll: give the unit Type=exec");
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
      // Netty throws what the system answered, without declaring it.
      LOG.atWarn().setCause(e).log("systemd could not be told that the server is ready");
    } finally {
      var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
  }
}
