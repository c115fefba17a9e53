package dev.rowan.follow.source;

import dev.rowan.backup.transfer.LiveEtcd;
import io.grpc.Status;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections that carry renewals to one member. A server may limit the streams of each
 * connection, so they are apart from the one for writes, and another opens when they are full. Any
 * thread.
 */
final class RenewalConnections implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RenewalConnections.class);

  /** The smallest limit that HTTP/2 recommends, less one stream for {@link #check}. */
  static final int STREAMS_MAX = 99;

  /** Behind a load balancer, one new connection may just have met a bad member. */
  private static final int FAILED_MAX = 2;

  private final Supplier<LiveEtcd> connect;
  private final LiveEtcd fallback;

  /** The open streams of each connection. Guarded by this. */
  private final Map<LiveEtcd, Integer> streams = new LinkedHashMap<>();

  private final Set<LiveEtcd> probed = ConcurrentHashMap.newKeySet();

  /** The connections that have answered a probe. */
  private final Set<LiveEtcd> proven = ConcurrentHashMap.newKeySet();

  /** New connections in a row that have failed their first probe. */
  private final AtomicInteger failed = new AtomicInteger();

  private volatile @Nullable Function<LiveEtcd, CompletableFuture<Boolean>> probe;
  private volatile boolean opensMore = true;
  private boolean closed;

  /**
   * @param connect throws {@link StatusRuntimeException} if it fails
   * @param fallback the member's first connection, for use while new ones fail
   */
  RenewalConnections(Supplier<LiveEtcd> connect, LiveEtcd fallback) {
    this.connect = connect;
    this.fallback = fallback;
  }

  /** Reserves a stream, or throws {@link StatusRuntimeException}. */
  LiveEtcd reserve() {
    // gRPC would connect again by itself, and the name may lead to this very server by now.
    proven.stream().filter(each -> !each.isConnected()).toList().forEach(this::drop);
    LiveEtcd connection = reserveStream();
    if (connection != fallback && !proven.contains(connection)) {
      check(connection);
    }
    return connection;
  }

  private synchronized LiveEtcd reserveStream() {
    if (closed) {
      throw Status.UNAVAILABLE.withDescription("the member was given up").asRuntimeException();
    }
    LiveEtcd connection =
        streams.entrySet().stream()
            .filter(each -> each.getValue() < STREAMS_MAX)
            .map(Map.Entry::getKey)
            .findFirst()
            .orElse(null);
    if (connection == null && !opensMore) {
      throw Status.UNAVAILABLE.withDescription("the member was given up").asRuntimeException();
    }
    if (connection == null && keepFailing() && fallback.isConnected()) {
      return fallback;
    }
    connection = connection == null ? connect.get() : connection;
    streams.merge(connection, 1, Integer::sum);
    return connection;
  }

  void openNoMore() {
    opensMore = false;
  }

  synchronized void release(LiveEtcd connection) {
    streams.computeIfPresent(connection, (_, open) -> open - 1);
  }

  /**
   * Probes each connection, and closes those that don't answer, so that their renewals are sent
   * again. Behind a load balancer or a firewall, one connection can fail while the others work.
   *
   * @param probe also for each new connection from now on
   */
  void check(Function<LiveEtcd, CompletableFuture<Boolean>> probe) {
    this.probe = probe;
    open().forEach(this::check);
  }

  private void check(LiveEtcd connection) {
    Function<LiveEtcd, CompletableFuture<Boolean>> current = probe;
    if (current != null && probed.add(connection)) {
      var _ =
          current
              .apply(connection)
              .thenAccept(answers -> {
                if (!answers) {
                  drop(connection);
                } else if (proven.add(connection)) {
                  failed.set(0);
                }
                probed.remove(connection);
              });
    }
  }

  /** Whether replacing the connections doesn't help. */
  boolean keepFailing() {
    return failed.get() >= FAILED_MAX;
  }

  private void drop(LiveEtcd connection) {
    if (!proven.remove(connection)) {
      failed.incrementAndGet();
    }
    synchronized (this) {
      if (closed) {
        return;
      }
      streams.remove(connection);
    }
    log.atInfo()
        .addKeyValue("url", connection)
        .log("replacing a connection for renewals that has failed");
    connection.close();
  }

  private synchronized List<LiveEtcd> open() {
    return List.copyOf(streams.keySet());
  }

  /** Ends all streams. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    open().forEach(LiveEtcd::close);
  }
}
