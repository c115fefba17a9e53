package dev.rowan.raft.transport;

import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.transport.PeerRoute.Lane;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Manages the connections to the other members, with one {@link PeerRoute} for each. Connections
 * are opened on demand. Thread-safe and non-blocking.
 */
public final class PeerLinks implements AutoCloseable {
  /** The number of election timeouts after which a connection that doesn't respond is closed. */
  private static final int SILENT_ELECTIONS_MAX = 3;

  private final RaftConfig config;
  private final int frameBytesMax;
  private final PeerThreads threads;
  private final RaftMetrics measures;
  private final boolean listensSecurely;
  private final Map<Long, PeerRoute> routes = new ConcurrentHashMap<>();

  /** Null until this member has started listening. */
  private volatile @Nullable PeerServer server;

  private volatile boolean closed;

  private final Map<Long, Long> recoveries = new ConcurrentHashMap<>();
  private final Map<Long, Long> entryLimits = new ConcurrentHashMap<>();
  private volatile long recovery;
  private volatile boolean refusedAsRemoved;

  public PeerLinks(
      RaftConfig config, int frameBytesMax, PeerThreads threads, RaftMetrics measures) {
    this.config = config;
    this.frameBytesMax = frameBytesMax;
    this.threads = threads;
    this.measures = measures;
    listensSecurely = config.listensSecurely();
  }

  /**
   * Sets the address that Raft's membership lists for a member. Addresses from the {@code
   * PeerDirectory} take precedence.
   */
  public void address(long peerId, String address) {
    if (config.tls() != null) {
      config.tls().expect(address);
    }
    route(peerId, address).raftAddress(address);
  }

  private PeerRoute route(long peerId, String address) {
    return routes.computeIfAbsent(peerId, id -> new PeerRoute(id, address, config, this, threads));
  }

  /**
   * Returns the connection to a member. Returns null if the member's address is unknown or a
   * connection attempt has just failed.
   */
  public @Nullable PeerLink link(long peerId) {
    return link(Lane.SMALL, peerId);
  }

  private @Nullable PeerLink link(Lane lane, long peerId) {
    PeerRoute route = routes.get(peerId);
    return route == null || closed ? null : route.link(lane);
  }

  /**
   * Returns the term of the latest forced recovery in the history of this member's state, or 0 if
   * there was none.
   */
  public long recovery() {
    return recovery;
  }

  public void setRecovery(long term) {
    recovery = term;
  }

  /** Returns the {@link #recovery} term that another member has reported. */
  public long recoveryOf(long peerId) {
    return recoveries.getOrDefault(peerId, 0L);
  }

  /**
   * Returns another member's entry size limit, or this member's own limit if the other isn't known
   * yet.
   */
  public long entryBytesMax(long peerId) {
    return entryLimits.getOrDefault(peerId, (long) config.limits().entryBytesMax());
  }

  /** Returns whether another member has refused a call because this member has been removed. */
  public boolean refusedAsRemoved() {
    return refusedAsRemoved;
  }

  /**
   * Called when another member connects. The next call to that member skips the backoff that
   * follows a failed attempt.
   */
  void onHello(long peerId, long itsRecovery) {
    if (itsRecovery > 0) {
      recoveries.merge(peerId, itsRecovery, Math::max);
    }
    PeerRoute route = routes.get(peerId);
    if (route != null) {
      route.resetBackoff();
    }
  }

  /** Returns whether every address of a member refused the latest connection attempt. */
  public boolean nobodyListens(long peerId) {
    PeerRoute route = routes.get(peerId);
    return route != null && route.nobodyListens();
  }

  /** Returns a connection for a snapshot transfer. The caller must close it. */
  public PeerLink transferLink(long peerId, String address) {
    return transferLink(peerId, address, config.timing().election());
  }

  /**
   * Returns a connection for a transfer, with a custom time limit for the member to confirm its
   * identity.
   */
  public PeerLink transferLink(long peerId, String address, Duration greetingMax) {
    PeerRoute route = route(peerId, address);
    route.raftAddress(address);
    return route.transferLink(greetingMax);
  }

  public @Nullable String address(long peerId) {
    PeerRoute route = routes.get(peerId);
    return route == null ? null : route.raftAddress();
  }

  /** Calls a member over the connection for small messages. */
  public <T> CompletableFuture<T> call(
      long peerId, byte kind, Payload body, Duration atMost, Function<ByteBuf, T> decoder) {
    PeerLink link = link(Lane.SMALL, peerId);
    return link == null ? unreachable(Lane.SMALL, peerId) : link.call(kind, body, atMost, decoder);
  }

  /**
   * Calls a member over the connection for large messages.
   *
   * @param atMost the time limit for the response, which starts once the message has been sent
   */
  public <T> CompletableFuture<T> callLarge(
      long peerId, byte kind, Payload body, Duration atMost, Function<ByteBuf, T> decoder) {
    PeerLink link = link(Lane.LARGE, peerId);
    return link == null
        ? unreachable(Lane.LARGE, peerId)
        : link.callLarge(kind, body, atMost, decoder);
  }

  private <T> CompletableFuture<T> unreachable(Lane lane, long peerId) {
    measures.of(peerId).sendFailed();
    PeerRoute route = routes.get(peerId);
    String why = route == null ? "its address is unknown" : route.failure(lane);
    return CompletableFuture.failedFuture(
        new PeerError(
            PeerError.Code.UNREACHABLE, "member %016x is unreachable: %s".formatted(peerId, why)));
  }

  PeerLink dial(long peerId, PeerAddress address, Duration greetingMax) {
    return open(peerId, address, greetingMax, frames -> connect(address, frames));
  }

  private ChannelFuture connect(PeerAddress address, ChannelHandler frames) {
    return PeerSockets.connect(
        threads.raft(), address, config.tls(), config.timing().election(), frameBytesMax, frames);
  }

  private PeerLink open(
      long peerId,
      @Nullable PeerAddress address,
      Duration greetingMax,
      Function<ChannelHandler, ChannelFuture> connection) {
    PeerLink link =
        new PeerLink(
            address,
            connection,
            threads,
            measures.of(peerId),
            config.timing().election().multipliedBy(SILENT_ELECTIONS_MAX),
            lane -> callBack(peerId, lane),
            () -> refusedAsRemoved = true);
    link.greet(
        Payload.ofLongs(Frame.MAGIC, config.clusterId(), config.memberId(), peerId, recovery),
        greetingMax,
        bytes -> entryLimits.put(peerId, bytes));
    return link;
  }

  boolean listensSecurely() {
    return listensSecurely;
  }

  /**
   * Returns whether connections without TLS are accepted. They are refused once this member knows
   * that the quorum has completed its migration to TLS.
   */
  boolean admitsPlain() {
    return !listensSecurely || !config.directory().allSecure();
  }

  void setServer(PeerServer listening) {
    server = listening;
  }

  void askToCallBack(long peerId, Lane lane) {
    PeerServer listening = server;
    if (listening != null) {
      listening.askToCallBack(peerId, lane);
    }
  }

  /** Opens a connection over which the other member can call this one. */
  private void callBack(long peerId, Lane lane) {
    PeerServer listening = server;
    PeerRoute route = routes.get(peerId);
    if (listening != null && route != null && !closed) {
      listening.callBack(peerId, lane, frames -> connect(route.next(), frames));
    }
  }

  /**
   * Adopts a connection that another member opened so that this member can call it. Runs on the
   * Raft thread.
   *
   * @param frames the connection's current handler, which is replaced
   * @return false if the connection isn't needed, or if its authentication is weaker than that of
   *     an outgoing connection
   */
  boolean adoptCallBack(long peerId, Lane lane, Channel channel, ChannelHandler frames) {
    PeerRoute route = routes.get(peerId);
    PeerTls tls = config.tls();
    if (route == null) {
      return false;
    }
    boolean anonymous = PeerHandshakes.isSecure(channel) && tls != null && !tls.checksCallers();
    if (anonymous && route.addresses().stream().allMatch(PeerAddress::secure)) {
      return false;
    }
    Function<ChannelHandler, ChannelFuture> connection =
        replies -> {
          PeerSockets.setTcpUserTimeout(channel, config.timing().election());
          channel.pipeline().replace(frames, "replies", replies);
          return channel.newSucceededFuture();
        };
    return route.adoptCallBack(
        lane, () -> open(peerId, null, config.timing().election(), connection));
  }

  @Override
  public void close() {
    closed = true;
    routes.values().forEach(PeerRoute::close);
  }
}
