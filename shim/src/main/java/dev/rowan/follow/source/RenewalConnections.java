package dev.rowan.follow.source;

import dev.rowan.backup.transfer.LiveEtcd;
import io.grpc.Status;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The connections that carry renewals to one member. A server may limit the streams of each
 * connection, so they are apart from the one for writes, and another opens when they are full. Any
 * thread.
 */
final class RenewalConnections implements AutoCloseable {
  /** The smallest limit that HTTP/2 recommends. */
  static final int STREAMS_MAX = 100;

  private final Supplier<LiveEtcd> connect;

  /** The open streams of each connection. Guarded by this. */
  private final Map<LiveEtcd, Integer> streams = new LinkedHashMap<>();

  private boolean closed;

  /**
   * @param connect throws {@link StatusRuntimeException} if it fails
   */
  RenewalConnections(Supplier<LiveEtcd> connect) {
    this.connect = connect;
  }

  /** Reserves a stream, or throws {@link StatusRuntimeException}. */
  synchronized LiveEtcd reserve() {
    if (closed) {
      throw Status.UNAVAILABLE.withDescription("the member was given up").asRuntimeException();
    }
    LiveEtcd connection =
        streams.entrySet().stream()
            .filter(each -> each.getValue() < STREAMS_MAX)
            .map(Map.Entry::getKey)
            .findFirst()
            .orElseGet(connect);
    streams.merge(connection, 1, Integer::sum);
    return connection;
  }

  synchronized void release(LiveEtcd connection) {
    streams.merge(connection, -1, Integer::sum);
  }

  /** Ends all streams. */
  @Override
  public void close() {
    List<LiveEtcd> open;
    synchronized (this) {
      closed = true;
      open = List.copyOf(streams.keySet());
    }
    open.forEach(LiveEtcd::close);
  }
}
