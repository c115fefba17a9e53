package dev.rowan.raft.transport;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMeasures;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The connections to the other members, opened on demand: one to each, and a second one for large
 * messages, because heartbeats would wait behind them. Any thread; nothing waits.
 */
public final class PeerLinks implements AutoCloseable {
  private final RaftConfig config;
  private final int frameBytesMax;
  private final PeerThreads threads;
  private final RaftMeasures measures;
  private final Map<Long, String> addresses = new ConcurrentHashMap<>();
  private final Map<Long, Entry> links = new ConcurrentHashMap<>();
  private final Map<Long, Entry> large = new ConcurrentHashMap<>();
  private volatile boolean closed;

  private record Entry(PeerLink link, String address, long madeNanos) {}

  public PeerLinks(
      RaftConfig config, int frameBytesMax, PeerThreads threads, RaftMeasures measures) {
    this.config = config;
    this.frameBytesMax = frameBytesMax;
    this.threads = threads;
    this.measures = measures;
  }

  /** Sets a member's address. A changed address closes the connections to the old one. */
  public void address(long peerId, String address) {
    if (config.tls() != null) {
      config.tls().expect(address);
    }
    String old = addresses.put(peerId, address);
    if (old != null && !old.equals(address)) {
      Stream.of(links.get(peerId), large.get(peerId))
          .filter(Objects::nonNull)
          .forEach(entry -> entry.link().close());
    }
  }

  /**
   * The connection to a member; null if its address isn't known, or if the last attempt failed a
   * moment ago.
   */
  public @Nullable PeerLink link(long peerId) {
    return link(links, peerId);
  }

  private @Nullable PeerLink link(Map<Long, Entry> among, long peerId) {
    String address = addresses.get(peerId);
    if (address == null || closed) {
      return null;
    }
    Entry entry = among.get(peerId);
    if (entry == null || !entry.link().isOpen()) {
      entry = among.compute(peerId, (id, known) -> renewed(id, known, address));
    }
    return entry.link().isOpen() ? entry.link() : null;
  }

  private Entry renewed(long peerId, @Nullable Entry known, String address) {
    long now = System.nanoTime();
    if (known != null) {
      boolean recent = now - known.madeNanos() < config.timing().heartbeat().toNanos();
      if (known.link().isOpen() || (recent && known.address().equals(address))) {
        return known;
      }
    }
    return new Entry(fresh(peerId, address), address, now);
  }

  /** Called when a member connects. The next call to it skips the pause after a failed attempt. */
  public void heard(long peerId) {
    for (Map<Long, Entry> each : List.of(links, large)) {
      each.computeIfPresent(peerId, (id, known) -> known.link().isOpen() ? known : null);
    }
  }

  /** Whether the last attempt to connect to a member was refused. */
  public boolean nobodyListens(long peerId) {
    Entry entry = links.get(peerId);
    return entry != null && entry.link().nobodyListens();
  }

  /** A new connection, which the caller closes. */
  public PeerLink fresh(long peerId, String address) {
    return fresh(peerId, address, config.timing().election());
  }

  /** A new connection to a member that may take longer to confirm its identity. */
  public PeerLink fresh(long peerId, String address, Duration greetingMax) {
    return new PeerLink(
        config, peerId, address, greetingMax, frameBytesMax, threads, measures.of(peerId));
  }

  public @Nullable String address(long peerId) {
    return addresses.get(peerId);
  }

  /** Calls a member over its connection. */
  public <T> CompletableFuture<T> call(
      long peerId, byte kind, Payload body, Duration atMost, Function<ByteBuf, T> decoder) {
    PeerLink link = link(links, peerId);
    return link == null ? unreachable(links, peerId) : link.call(kind, body, atMost, decoder);
  }

  /**
   * Calls a member over its connection for large messages.
   *
   * @param atMost longest wait for the answer once the message is sent
   */
  public <T> CompletableFuture<T> callLarge(
      long peerId, byte kind, Payload body, Duration atMost, Function<ByteBuf, T> decoder) {
    PeerLink link = link(large, peerId);
    return link == null ? unreachable(large, peerId) : link.askLarge(kind, body, atMost, decoder);
  }

  private static <T> CompletableFuture<T> unreachable(Map<Long, Entry> among, long peerId) {
    Entry last = among.get(peerId);
    String why = last == null ? "its address is unknown" : last.link().failure();
    return CompletableFuture.failedFuture(
        new PeerError(
            PeerError.Code.UNREACHABLE, "member %016x is unreachable: %s".formatted(peerId, why)));
  }

  @Override
  public void close() {
    closed = true;
    links.values().forEach(entry -> entry.link().close());
    large.values().forEach(entry -> entry.link().close());
  }
}
