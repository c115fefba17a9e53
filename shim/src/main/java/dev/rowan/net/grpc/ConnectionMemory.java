package dev.rowan.net.grpc;

import dev.rowan.support.Memory;
import io.grpc.Attributes;
import io.netty.channel.Channel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the memory that one gRPC connection uses for open streams, incomplete messages, and
 * responses that the client has not read. The server cannot refuse to allocate this memory, because
 * a response must be retained until its client reads it. Instead, when the total for all
 * connections exceeds the limit, the connection that uses the most is closed. A client that reads
 * its responses uses little memory.
 *
 * <p>For example, with a limit of 1 GiB, a client may leave a 900 MiB response unread. If other
 * clients then need 130 MiB, only the first client is disconnected.
 *
 * <p>Confined to the connection's event loop; other threads only read its usage. The total for all
 * connections is updated in coarse steps, so that a small call doesn't have to write to shared
 * memory.
 */
final class ConnectionMemory {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionMemory.class);

  /**
   * Responses and frames of at least this size always count towards the connection's memory usage.
   */
  static final int LARGE_BYTES = 4 * 1024;

  /**
   * The granularity, in bytes, at which a connection reports its usage to the total for all
   * connections. This is also the maximum error per connection.
   */
  private static final int STEP_BYTES = 16 * 1024;

  /** The call attribute that refers to the memory tracker of the call's connection. */
  static final Attributes.Key<ConnectionMemory> KEY = Attributes.Key.create("rowan.memory");

  /**
   * The memory limit for all connections together is the heap size divided by this number. Without
   * a limit, Netty's buffers could grow as large as the heap.
   */
  private static final int HEAP_DIVISOR = 2;

  /**
   * In the small memory profile, the limit for partially received requests is the heap size divided
   * by this number. They are buffered off-heap, and that profile leaves little off-heap memory.
   */
  private static final int INCOMPLETE_HEAP_DIVISOR = 12;

  private final Limit limit;
  private final Channel channel;
  private final AtomicBoolean cut = new AtomicBoolean();

  /**
   * The size of the responses created in the current iteration of the event loop, which are not
   * included in {@link #bytes} yet.
   */
  private final AtomicLong pendingResponseBytes = new AtomicLong();

  private boolean closed;
  private long bytes;
  private volatile long reported;

  private ConnectionMemory(Limit limit, Channel channel) {
    this.limit = limit;
    this.channel = channel;
  }

  /** Adds bytes to the usage, or subtracts them if the number is negative. */
  void add(long more) {
    if (closed) {
      return;
    }
    bytes += more;
    if (Math.abs(bytes - reported) >= STEP_BYTES) {
      report(bytes);
    }
  }

  /** Adds the bytes of partially received requests, or subtracts them if the number is negative. */
  void addIncomplete(long more) {
    if (more != 0) {
      add(more);
      limit.incomplete.addAndGet(more);
    }
  }

  /**
   * Returns whether there is enough memory to keep receiving a request. The limit for partially
   * received requests may be exceeded, provided that all other such requests use at most a quarter
   * of it.
   */
  boolean admitsIncomplete(long ownBytes) {
    long total = limit.incomplete.get();
    return total <= limit.incompleteBytesMax || total - ownBytes <= limit.incompleteBytesMax / 4;
  }

  /**
   * Accounts for a response before it is passed to gRPC. Responses can pile up there, because gRPC
   * writes them only after the event loop has handled all received requests, of which there may be
   * thousands. May be called from any thread.
   */
  void countPendingResponse(int answerBytes) {
    limit.changed(answerBytes);
    if (pendingResponseBytes.getAndAdd(answerBytes) == 0) {
      try {
        channel.eventLoop().execute(() -> limit.changed(-pendingResponseBytes.getAndSet(0)));
      } catch (RejectedExecutionException e) {
        limit.changed(-pendingResponseBytes.getAndSet(0));
      }
    }
  }

  /**
   * Adds a response frame to the usage. gRPC may pass it on while its response still counts as
   * pending, so the bytes are moved rather than counted twice.
   */
  void addResponseFrame(int frameBytes) {
    long pending = pendingResponseBytes.getAndUpdate(was -> Math.max(0, was - frameBytes));
    if (pending > 0) {
      limit.changed(-Math.min(pending, frameBytes));
    }
    add(frameBytes);
  }

  /**
   * Returns whether the connection is being forcibly closed, so that further work for it would be
   * wasted. May be called from any thread.
   */
  boolean isCut() {
    return cut.get();
  }

  private long usedBytes() {
    return reported + pendingResponseBytes.get();
  }

  private void report(long now) {
    long change = now - reported;
    reported = now;
    limit.changed(change);
  }

  private void closed() {
    limit.connections.remove(this);
    closed = true;
    report(0);
    if (cut.get()) {
      limit.cutting.set(false);
    }
  }

  private void cut() {
    cut.set(true);
    LOG.atWarn()
        .addKeyValue("client", channel.remoteAddress())
        .addKeyValue("bytes", usedBytes())
        .log("cut the connection that holds the most memory: there is too little left");
    // Close the channel directly, because gRPC's handlers would wait for the calls to finish.
    channel.eventLoop().execute(() -> channel.unsafe().close(channel.unsafe().voidPromise()));
  }

  /** The combined memory limit for all connections of a port. Thread-safe. */
  static final class Limit {
    private final Set<ConnectionMemory> connections = ConcurrentHashMap.newKeySet();
    private final AtomicLong held = new AtomicLong();
    private final AtomicBoolean cutting = new AtomicBoolean();
    private final AtomicLong incomplete = new AtomicLong();
    private final long bytesMax;
    private final long incompleteBytesMax;

    Limit(long bytesMax) {
      this(bytesMax, Long.MAX_VALUE);
    }

    private Limit(long bytesMax, long incompleteBytesMax) {
      this.bytesMax = bytesMax;
      this.incompleteBytesMax = incompleteBytesMax;
    }

    static Limit ofProcess() {
      return new Limit(
          Memory.HEAP_BYTES / HEAP_DIVISOR,
          Memory.isSmallProfile() ? Memory.HEAP_BYTES / INCOMPLETE_HEAP_DIVISOR : Long.MAX_VALUE);
    }

    /** Starts tracking a connection's memory until the connection is closed. */
    ConnectionMemory of(Channel channel) {
      var memory = new ConnectionMemory(this, channel);
      connections.add(memory);
      channel.closeFuture().addListener(closed -> memory.closed());
      return memory;
    }

    private void changed(long change) {
      long now = held.addAndGet(change);
      if (change > 0 && now > bytesMax && cutting.compareAndSet(false, true)) {
        ConnectionMemory largest = null;
        for (ConnectionMemory each : connections) {
          if (largest == null || each.usedBytes() > largest.usedBytes()) {
            largest = each;
          }
        }
        if (largest == null) {
          cutting.set(false);
        } else {
          largest.cut();
        }
      }
    }

    /** Returns the number of bytes that all connections use. */
    long held() {
      return held.get();
    }
  }
}
