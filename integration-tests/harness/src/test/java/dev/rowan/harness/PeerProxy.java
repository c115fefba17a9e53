package dev.rowan.harness;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Partitions a quorum member from some of its peers, with a {@link TcpProxy} in front of it. It
 * drops reverse connections, which a member opens for a peer that can't reach it, because they
 * would bypass the partition.
 */
public final class PeerProxy implements AutoCloseable {
  /**
   * The offset of the caller's ID in its first frame, after the frame's header, the magic number
   * and the cluster ID. The ID is absent if the caller only asks for the member's identity.
   */
  private static final int CALLER_OFFSET = 1 + 3 * 8;

  private static final byte CALL_BACK = 19;

  private final Map<Socket, Long> callers = new ConcurrentHashMap<>();
  private final Set<Long> blocked = ConcurrentHashMap.newKeySet();
  private final TcpProxy.Route route = new TcpProxy.Route();
  private final TcpProxy proxy;

  public PeerProxy(InetSocketAddress target) throws IOException {
    this(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()), target);
  }

  /** Creates a proxy on an existing socket, which may already have connections in its backlog. */
  public PeerProxy(ServerSocket listening, InetSocketAddress target) {
    proxy = new TcpProxy(listening, target, this::route);
  }

  private Optional<TcpProxy.Route> route(Socket client, InputStream start) throws IOException {
    var hello = ByteBuffer.wrap(start.readNBytes(new DataInputStream(start).readInt()));
    long caller = hello.limit() > CALLER_OFFSET ? hello.getLong(CALLER_OFFSET) : 0;
    callers.keySet().removeIf(Socket::isClosed);
    callers.put(client, caller);
    return Optional.of(route).filter(_ -> !blocked.contains(caller) && hello.get(0) != CALL_BACK);
  }

  public InetSocketAddress address() {
    return proxy.address();
  }

  /** Limits the bandwidth towards the member. All connections share the limit. */
  public void limitBandwidth(long bytesPerSecond) {
    route.requests().limitTotal(bytesPerSecond);
  }

  /** Closes the connections from the given members, and rejects new ones from them. */
  public void cut(long... members) throws IOException {
    for (long member : members) {
      blocked.add(member);
    }
    for (Map.Entry<Socket, Long> connection : callers.entrySet()) {
      if (blocked.contains(connection.getValue())) {
        connection.getKey().close();
      }
    }
  }

  public void heal() {
    blocked.clear();
  }

  @Override
  public void close() {
    proxy.close();
  }
}
