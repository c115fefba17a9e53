package dev.rowan.net.grpc;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * The threads, named {@code loop-1-…}, that do the I/O of all connections and run all non-blocking
 * work. There is one thread for every two processors, which leaves the remaining processors to the
 * sequencer and the database.
 *
 * <p>A dedicated thread, {@code accept-…}, accepts connections. On a busy event loop, new clients
 * would queue up: each iteration takes milliseconds, and Netty accepts only a few connections per
 * iteration.
 *
 * @param acceptor accepts connections
 * @param group serves connections
 * @param epoll whether the threads use epoll instead of NIO
 * @param reusePort whether other processes may listen on the same ports
 */
public record EventLoops(
    EventLoopGroup acceptor, EventLoopGroup group, boolean epoll, boolean reusePort)
    implements AutoCloseable {
  private static final int CLOSE_TIMEOUT_SECONDS = 2;

  /**
   * The event loop for a command's connections to Unix sockets, created on first use. gRPC's own
   * event loops support them only with epoll.
   */
  static final class UnixClients {
    static final EventLoopGroup GROUP =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("unix-client", true), NioIoHandler.newFactory());

    private UnixClients() {}
  }

  /** Creates event loops. Each thread starts with its first connection. */
  public static EventLoops open() {
    return open(false);
  }

  /**
   * Creates event loops. If {@code reusePort} is set, other processes may listen on the same ports.
   */
  public static EventLoops open(boolean reusePort) {
    int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    var factory = new DefaultThreadFactory("loop", true);
    var io = Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    var group = new MultiThreadIoEventLoopGroup(threads, factory, io);
    var acceptor = new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("accept", true), io);
    return new EventLoops(acceptor, group, Epoll.isAvailable(), reusePort);
  }

  /**
   * Returns the event loop of the calling thread. If the caller isn't on an event loop, returns an
   * executor that runs tasks directly.
   */
  public Executor current() {
    for (EventExecutor loop : group) {
      if (loop.inEventLoop()) {
        return loop;
      }
    }
    return Runnable::run;
  }

  /** Returns the bind address for a socket created by {@link #newServer}. */
  SocketAddress bindAddress(ListenAddress address) {
    return address.unix() && !epoll
        ? UnixDomainSocketAddress.of(address.path())
        : address.address();
  }

  /** Creates a socket to listen on. */
  public ServerChannel newServer(boolean unix) {
    if (unix) {
      return epoll ? new EpollServerDomainSocketChannel() : new NioServerDomainSocketChannel();
    }
    if (!epoll) {
      NioServerSocketChannel socket = new NioServerSocketChannel();
      socket.config().setOption(NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT), reusePort);
      return socket;
    }
    EpollServerSocketChannel socket = new EpollServerSocketChannel();
    socket.config().setReusePort(reusePort);
    return socket;
  }

  @Override
  public void close() {
    for (EventLoopGroup threads : List.of(acceptor, group)) {
      threads
          .shutdownGracefully(0, CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .awaitUninterruptibly(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
  }
}
