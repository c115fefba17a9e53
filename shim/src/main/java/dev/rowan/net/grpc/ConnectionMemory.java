package dev.rowan.net.grpc;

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
 * Memory that one gRPC connection takes: open streams, incomplete messages, and answers that the
 * client has not read. The server cannot reject this memory when it is needed, since an answer must
 * be kept until its client reads it. Instead, when all connections together hold too much, the one
 * that holds the most is cut. A client that reads its answers holds little.
 *
 * <p>Example: with a limit of 1 GiB, a client may leave an answer of 900 MiB unread. When other
 * clients then need 130 MiB, that client is cut, and the others are not.
 *
 * <p>Belongs to the connection's event loop. Other threads only read how much it holds. The total
 * of all connections is updated in steps, so that a small call needs no write to shared memory.
 */
final class ConnectionMemory {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionMemory.class);

  /** Bytes from which an answer, or a frame of one, is always counted. */
  static final int LARGE_BYTES = 4 * 1024;

  /** Bytes by which the total may be wrong for each connection. */
  private static final int STEP_BYTES = 16 * 1024;

  /** The attribute of a call that holds its connection's memory. */
  static final Attributes.Key<ConnectionMemory> KEY = Attributes.Key.create("rowan.memory");

  /**
   * Connections may hold the heap's size divided by this. Netty's buffers may take as much as the
   * heap.
   */
  private static final int HEAP_PART = 2;

  private final Limit limit;
  private final Channel channel;
  private final AtomicBoolean cut = new AtomicBoolean();

  /**
   * Bytes of answers made in the current turn of the event loop. They are not in {@link #bytes}
   * yet.
   */
  private final AtomicLong made = new AtomicLong();

  private boolean closed;
  private long bytes;
  private volatile long reported;

  private ConnectionMemory(Limit limit, Channel channel) {
    this.limit = limit;
    this.channel = channel;
  }

  /** Adds bytes, or removes them if negative. */
  void add(long more) {
    if (closed) {
      return;
    }
    bytes += more;
    if (Math.abs(bytes - reported) >= STEP_BYTES) {
      report(bytes);
    }
  }

  /**
   * Counts an answer before gRPC gets it. gRPC passes answers to the connection only after the
   * event loop has handled all requests that arrived, and a single read may bring thousands. Safe
   * for any thread.
   */
  void making(int answerBytes) {
    limit.changed(answerBytes);
    if (made.getAndAdd(answerBytes) == 0) {
      try {
        channel.eventLoop().execute(() -> limit.changed(-made.getAndSet(0)));
      } catch (RejectedExecutionException e) {
        limit.changed(-made.getAndSet(0));
      }
    }
  }

  /** Whether the connection is being cut, so that work for it is useless. Safe for any thread. */
  boolean isCut() {
    return cut.get();
  }

  private long holds() {
    return reported + made.get();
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
        .addKeyValue("bytes", holds())
        .log("cut the connection that holds the most memory: there is too little left");
    // Bypasses gRPC's handlers, which would wait for calls to end.
    channel.eventLoop().execute(() -> channel.unsafe().close(channel.unsafe().voidPromise()));
  }

  /** The limit for all connections of a port together. Safe for any thread. */
  static final class Limit {
    private final Set<ConnectionMemory> connections = ConcurrentHashMap.newKeySet();
    private final AtomicLong held = new AtomicLong();
    private final AtomicBoolean cutting = new AtomicBoolean();
    private final long bytesMax;

    Limit(long bytesMax) {
      this.bytesMax = bytesMax;
    }

    static Limit ofProcess() {
      return new Limit(Runtime.getRuntime().maxMemory() / HEAP_PART);
    }

    /** Counts a connection until it is closed. */
    ConnectionMemory of(Channel channel) {
      var memory = new ConnectionMemory(this, channel);
      connections.add(memory);
      channel.closeFuture().addListener(closed -> memory.closed());
      return memory;
    }

    private void changed(long change) {
      long now = held.addAndGet(change);
      if (change > 0 && now > bytesMax && cutting.compareAndSet(false, true)) {
        ConnectionMemory most = null;
        for (ConnectionMemory each : connections) {
          if (most == null || each.holds() > most.holds()) {
            most = each;
          }
        }
        if (most == null) {
          cutting.set(false);
        } else {
          most.cut();
        }
      }
    }

    /** Bytes that all connections hold. */
    long held() {
      return held.get();
    }
  }
}
