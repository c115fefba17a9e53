package dev.rowan.raft.transport;

import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerTls;
import dev.rowan.support.SocketFiles;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Opens the TCP or unix sockets between members, using epoll or NIO. Thread-safe. */
final class PeerSockets {
  private PeerSockets() {}

  /** Starts opening a connection that sends and receives frames. */
  static ChannelFuture connect(
      EventLoopGroup loops,
      PeerAddress address,
      @Nullable PeerTls tls,
      Duration atMost,
      int frameBytesMax,
      ChannelHandler frames) {
    SocketAddress target = PeerAddress.parse(address.endpoint());
    boolean epoll = Epoll.isAvailable();
    Bootstrap bootstrap = new Bootstrap();
    if (target instanceof UnixDomainSocketAddress) {
      bootstrap.channel(epoll ? EpollDomainSocketChannel.class : NioDomainSocketChannel.class);
    } else {
      bootstrap
          .channel(epoll ? EpollSocketChannel.class : NioSocketChannel.class)
          .option(ChannelOption.TCP_NODELAY, true)
          .option(ChannelOption.SO_KEEPALIVE, true);
    }
    return bootstrap
        .group(loops)
        .resolver(PeerNames.GROUP)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) atMost.toMillis())
        .handler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel made) {
                setTcpUserTimeout(made, atMost);
                if (address.secure()) {
                  secure(made, address, tls);
                }
                made.pipeline().addLast(Frame.decoder(frameBytesMax), frames);
              }
            })
        .connect(forNetty(target));
  }

  /**
   * Makes the connection close after two election timeouts without a TCP acknowledgement.
   * Reconnecting may help, because the new connection may take a different network path.
   */
  static void setTcpUserTimeout(Channel channel, Duration election) {
    if (channel instanceof EpollSocketChannel) {
      channel
          .config()
          .setOption(EpollChannelOption.TCP_USER_TIMEOUT, 2 * (int) election.toMillis());
    }
  }

  private static void secure(Channel channel, PeerAddress address, @Nullable PeerTls tls) {
    if (tls == null) {
      failOnConnect(channel, "it requires TLS, but this member has no peer certificate");
      return;
    }
    try {
      PeerHandshakes.dial(channel, tls, PeerAddress.host(address.endpoint()));
    } catch (RuntimeException e) {
      failOnConnect(channel, String.valueOf(e.getMessage()));
    }
  }

  private static void failOnConnect(Channel channel, String why) {
    channel
        .pipeline()
        .addLast(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void connect(
                  ChannelHandlerContext context,
                  SocketAddress remote,
                  SocketAddress local,
                  ChannelPromise connected) {
                connected.tryFailure(new PeerError(PeerError.Code.NOT_SENT, why));
              }
            });
  }

  /** Returns whether a connection failed because no process is listening at the address. */
  static boolean nobodyListens(PeerAddress address, Throwable failure) {
    if (failure instanceof ConnectTimeoutException || failure instanceof PeerError) {
      return false;
    }
    // A missing socket file has no specific exception type, so any failure on a unix socket is
    // treated as a missing listener.
    return failure instanceof ConnectException || address.endpoint().startsWith(PeerAddress.UNIX);
  }

  /** Binds a listener, and blocks until it is bound. */
  static Channel listen(EventLoopGroup loops, SocketAddress address, ChannelHandler connections)
      throws IOException {
    boolean epoll = Epoll.isAvailable();
    ServerBootstrap bootstrap = new ServerBootstrap().group(loops).childHandler(connections);
    if (!(address instanceof UnixDomainSocketAddress unix)) {
      bootstrap
          .channel(epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class)
          .option(ChannelOption.SO_REUSEADDR, true)
          .childOption(ChannelOption.TCP_NODELAY, true)
          .childOption(ChannelOption.SO_KEEPALIVE, true);
      return bind(bootstrap, address);
    }
    SocketFiles.removeStale(unix.getPath());
    bootstrap.channel(
        epoll ? EpollServerDomainSocketChannel.class : NioServerDomainSocketChannel.class);
    Channel channel = bind(bootstrap, address);
    try {
      SocketFiles.restrict(unix.getPath());
    } catch (IOException e) {
      channel.close().awaitUninterruptibly();
      throw e;
    }
    return channel;
  }

  private static Channel bind(ServerBootstrap bootstrap, SocketAddress address) throws IOException {
    ChannelFuture bound = bootstrap.bind(forNetty(address)).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException(String.valueOf(bound.cause().getMessage()), bound.cause());
    }
    return bound.channel();
  }

  private static SocketAddress forNetty(SocketAddress address) {
    return address instanceof UnixDomainSocketAddress unix && Epoll.isAvailable()
        ? new DomainSocketAddress(unix.getPath().toString())
        : address;
  }
}
