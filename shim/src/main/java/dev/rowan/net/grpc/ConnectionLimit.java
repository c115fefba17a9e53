package dev.rowan.net.grpc;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.support.Memory;
import dev.rowan.support.Throttle;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes new connections while the process is at its connection limit. Connections to all addresses
 * count towards the limit. Thread-safe.
 */
@Sharable
final class ConnectionLimit extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);

  /**
   * The number of file descriptors reserved for the database and the process itself, in addition to
   * those that are open at startup, such as the jars. etcd reserves the same number.
   */
  private static final int RESERVED_FILES = 150;

  /**
   * The heap space budgeted per connection. A connection with one watcher uses 13 KiB, or 18 KiB
   * with TLS.
   */
  private static final int HEAP_BYTES = 32 * 1024;

  /** The part of that which the pool is charged. Calls and watchers are charged separately. */
  private static final int CHARGED_BYTES = 16 * 1024;

  /** This fraction of the limit is accepted even if the pool is exhausted, as by a full index. */
  private static final int GUARANTEED_DIVISOR = 8;

  private static final int MIN = 64;

  private final AtomicInteger open = new AtomicInteger();
  private final Throttle warnings = new Throttle(Duration.ofSeconds(10));
  private final int max;
  private final MemoryPool pool;

  ConnectionLimit(int max, MemoryPool pool) {
    this.pool = pool;
    this.max = max;
  }

  /** Returns the highest limit that the process's file descriptors and heap allow. */
  static ConnectionLimit ofProcess(MemoryPool pool) {
    long max = Memory.HEAP_BYTES / HEAP_BYTES;
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
      long free = unix.getMaxFileDescriptorCount() - unix.getOpenFileDescriptorCount();
      max = Math.min(max, free - RESERVED_FILES);
    }
    return new ConnectionLimit(Math.clamp(max, MIN, Integer.MAX_VALUE), pool);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    Channel connection = (Channel) message;
    int count = open.incrementAndGet();
    if (count > max
        || (count > Math.max(MIN, max / GUARANTEED_DIVISOR)
            && pool.free(Account.CONNECTIONS) < CHARGED_BYTES)) {
      open.decrementAndGet();
      connection.unsafe().closeForcibly();
      warn();
      return;
    }
    pool.add(Account.CONNECTIONS, CHARGED_BYTES);
    connection
        .closeFuture()
        .addListener(_ -> {
          open.decrementAndGet();
          pool.add(Account.CONNECTIONS, -CHARGED_BYTES);
        });
    ctx.fireChannelRead(connection);
  }

  private void warn() {
    if (warnings.tryAcquire()) {
      LOG.atWarn()
          .addKeyValue("open", open.get())
          .log("too many connections: new ones are closed at once");
    }
  }
}
