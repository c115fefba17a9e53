package dev.rowan.net.grpc;

import com.sun.management.UnixOperatingSystemMXBean;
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

  private static final int MIN = 64;

  private final AtomicInteger open = new AtomicInteger();
  private final Throttle warnings = new Throttle(Duration.ofSeconds(10));
  private final int max;

  ConnectionLimit(int max) {
    this.max = max;
  }

  /** Returns the highest limit that the process's file descriptors and heap allow. */
  static ConnectionLimit ofProcess() {
    long max = Runtime.getRuntime().maxMemory() / HEAP_BYTES;
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
      long free = unix.getMaxFileDescriptorCount() - unix.getOpenFileDescriptorCount();
      max = Math.min(max, free - RESERVED_FILES);
    }
    return new ConnectionLimit(Math.clamp(max, MIN, Integer.MAX_VALUE));
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    Channel connection = (Channel) message;
    if (open.incrementAndGet() > max) {
      open.decrementAndGet();
      connection.unsafe().closeForcibly();
      warn();
      return;
    }
    connection.closeFuture().addListener(closed -> open.decrementAndGet());
    ctx.fireChannelRead(connection);
  }

  private void warn() {
    if (warnings.tryAcquire()) {
      LOG.atWarn()
          .addKeyValue("open", max)
          .log("too many connections: new ones are closed at once");
    }
  }
}
