package dev.rowan.raft.transport;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultEventExecutorGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutorGroup;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads of this module, apart from those that Ratis creates itself.
 *
 * @param raft serves all connections and timeouts, and never blocks
 * @param ratis runs, in order, the calls to Ratis that may block on its lock or on the disk
 * @param store stores applied entries after a short delay
 * @param applicationCalls runs the application's calls, so that they don't delay Raft. The calls of
 *     one connection run in order
 * @param transfers writes, sends, fetches and verifies snapshots
 */
public record PeerThreads(
    EventLoop raft,
    ScheduledExecutorService ratis,
    ScheduledExecutorService store,
    EventExecutorGroup applicationCalls,
    ExecutorService transfers)
    implements AutoCloseable {
  private static final int APPLICATION_THREADS = 2;
  private static final int TRANSFERS = 2;
  private static final int CLOSE_SECONDS = 2;

  public static PeerThreads open() {
    return new PeerThreads(
        loop(named("rowan-raft")).next(),
        single(named("rowan-ratis")),
        single(named("rowan-store")),
        new DefaultEventExecutorGroup(APPLICATION_THREADS, named("rowan-asked")),
        Executors.newFixedThreadPool(TRANSFERS, named("rowan-transfer")));
  }

  /** Returns a single-threaded executor that ignores new tasks after shutdown. */
  private static ScheduledExecutorService single(DefaultThreadFactory thread) {
    var single = new ScheduledThreadPoolExecutor(1, thread, new ThreadPoolExecutor.DiscardPolicy());
    single.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return single;
  }

  /**
   * Returns a builder for the thread that closes Ratis. It is a daemon thread because closing may
   * hang.
   */
  public static Thread.Builder.OfPlatform closing() {
    return Thread.ofPlatform().daemon().name("rowan-closing");
  }

  /**
   * Returns a builder for threads that resolve a member's host name or check the names in a
   * certificate.
   */
  static Thread.Builder.OfVirtual lookup() {
    return Thread.ofVirtual().name("rowan-lookup");
  }

  /** Creates an event loop for a process that isn't a member yet. The caller must shut it down. */
  static EventLoopGroup loop() {
    return loop(named("rowan-peers"));
  }

  private static EventLoopGroup loop(DefaultThreadFactory threads) {
    var io = Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    return new MultiThreadIoEventLoopGroup(1, threads, io);
  }

  private static DefaultThreadFactory named(String name) {
    return new DefaultThreadFactory(name, true);
  }

  @Override
  public void close() {
    transfers.shutdownNow();
    ratis.shutdownNow();
    store.shutdown();
    var _ = applicationCalls.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS);
    raft.parent()
        .shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS)
        .awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
    try {
      // Wait for this executor, because its last task may still be writing to the member's
      // directory.
      var _ = ratis.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
