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
 * The threads that read and write every connection and run everything that does not block, named
 * {@code loop-1-…}. There is one for two processors. The others are for the sequencer and the
 * database.
 *
 * <p>A thread of its own, {@code accept-…}, accepts connections. Netty accepts few in each turn of
 * a loop, and a busy loop takes milliseconds for a turn, so new clients would wait in line.
 *
 * @param acceptor accepts connections
 * @param group serves connections
 * @param epoll whether the threads use epoll, and not NIO
 * @param reusePort whether other processes may listen on the same ports
 */
public record EventLoops(
    EventLoopGroup acceptor, EventLoopGroup group, boolean epoll, boolean reusePort)
    implements AutoCloseable {
  private static final int CLOSE_TIMEOUT_SECONDS = 2;

  /** Creates event loops. Each thread starts with its first connection. */
  public static EventLoops open() {
    return open(false);
  }

  /** Creates event loops, whose ports other processes may share if {@code reusePort} is set. */
  public static EventLoops open(boolean reusePort) {
    int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    var factory = new DefaultThreadFactory("loop", true);
    var io = Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    var group = new MultiThreadIoEventLoopGroup(threads, factory, io);
    var acceptor = new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("accept", true), io);
    return new EventLoops(acceptor, group, Epoll.isAvailable(), reusePort);
  }

  /**
   * The event loop of the calling thread. On any other thread, an executor that runs tasks at once.
   */
  public Executor current() {
    for (EventExecutor loop : group) {
      if (loop.inEventLoop()) {
        return loop;
      }
    }
    return Runnable::run;
  }

  /** The address to which a socket from {@link #newServer} binds. */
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
