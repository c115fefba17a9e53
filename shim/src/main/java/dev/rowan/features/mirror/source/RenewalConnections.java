package dev.rowan.features.mirror.source;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.net.client.LiveEtcd;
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
 * The connections that carry lease renewals to one member. They are separate from the connection
 * for writes, because a server may limit the number of streams per connection. A new connection is
 * opened when all existing ones are full. Thread-safe.
 */
final class RenewalConnections implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RenewalConnections.class);

  /**
   * The maximum number of streams per connection. HTTP/2 recommends that servers allow at least
   * 100, and one of those is reserved for {@link #check}.
   */
  static final int STREAMS_MAX = 99;

  /**
   * The number of consecutive failures after which new connections are considered broken. Behind a
   * load balancer, a single new connection may just have reached an unhealthy member.
   */
  private static final int FAILED_MAX = 2;

  private final Supplier<LiveEtcd> connect;
  private final LiveEtcd fallback;

  /** The number of open streams on each connection. */
  @GuardedBy("this")
  private final Map<LiveEtcd, Integer> streams = new LinkedHashMap<>();

  private final Set<LiveEtcd> probed = ConcurrentHashMap.newKeySet();

  /** The connections that have passed a probe. */
  private final Set<LiveEtcd> verified = ConcurrentHashMap.newKeySet();

  /** The number of consecutive new connections that have failed their first probe. */
  private final AtomicInteger failed = new AtomicInteger();

  private volatile @Nullable Function<LiveEtcd, CompletableFuture<Boolean>> probe;
  private volatile boolean mayOpen = true;
  private boolean closed;

  /**
   * Creates an empty set of connections.
   *
   * @param connect opens a connection, or throws {@link StatusRuntimeException}
   * @param fallback the member's first connection, which is used while new connections keep failing
   */
  RenewalConnections(Supplier<LiveEtcd> connect, LiveEtcd fallback) {
    this.connect = connect;
    this.fallback = fallback;
  }

  /** Reserves a stream and returns its connection, or throws {@link StatusRuntimeException}. */
  LiveEtcd reserve() {
    // Lost connections are dropped so that gRPC doesn't reconnect them automatically. A reconnect
    // could reach this Rowan server itself, if the host name has been pointed at it in the
    // meantime.
    verified.stream().filter(each -> !each.isConnected()).toList().forEach(this::drop);
    LiveEtcd connection = reserveStream();
    if (connection != fallback && !verified.contains(connection)) {
      check(connection);
    }
    return connection;
  }

  private synchronized LiveEtcd reserveStream() {
    if (closed) {
      throw Status.UNAVAILABLE
          .withDescription("the member is no longer in use")
          .asRuntimeException();
    }
    LiveEtcd connection =
        streams.entrySet().stream()
            .filter(each -> each.getValue() < STREAMS_MAX)
            .map(Map.Entry::getKey)
            .findFirst()
            .orElse(null);
    if (connection == null && !mayOpen) {
      throw Status.UNAVAILABLE
          .withDescription("the member is no longer in use")
          .asRuntimeException();
    }
    if (connection == null && areFailing() && fallback.isConnected()) {
      return fallback;
    }
    connection = connection == null ? connect.get() : connection;
    streams.merge(connection, 1, Integer::sum);
    return connection;
  }

  void stopOpening() {
    mayOpen = false;
  }

  synchronized void release(LiveEtcd connection) {
    streams.computeIfPresent(connection, (_, open) -> open - 1);
  }

  /**
   * Probes each connection, and closes those that don't respond so that their renewals are resent.
   * Behind a load balancer or a firewall, one connection can fail while the others still work.
   *
   * @param probe the probe, which is also applied to every connection opened later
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
                } else if (verified.add(connection)) {
                  failed.set(0);
                }
                probed.remove(connection);
              });
    }
  }

  /** Returns whether new connections keep failing, so that replacing them doesn't help. */
  boolean areFailing() {
    return failed.get() >= FAILED_MAX;
  }

  private void drop(LiveEtcd connection) {
    if (!verified.remove(connection)) {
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
        .log("replacing a failed connection for lease renewals");
    connection.close();
  }

  private synchronized List<LiveEtcd> open() {
    return List.copyOf(streams.keySet());
  }

  /** Closes all connections and their streams. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    open().forEach(LiveEtcd::close);
  }
}
