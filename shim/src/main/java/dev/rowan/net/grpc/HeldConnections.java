package dev.rowan.net.grpc;

import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.List;

/**
 * The gRPC connections that were opened before the services were ready. Until then the server sends
 * nothing on them, not even the first HTTP/2 frame. A client therefore considers itself not
 * connected and uses its other endpoints, as it does with an etcd server that is starting.
 * Thread-safe.
 */
final class HeldConnections {
  private final ChannelGroup held = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private volatile boolean released;

  /** The event that releases a held connection, so that it is served. */
  record Release() {}

  /**
   * Holds a connection if the services aren't ready yet. Returns whether the connection must wait
   * for {@link Release}. Runs on the connection's event loop.
   */
  boolean hold(Channel connection) {
    if (released) {
      return false;
    }
    held.add(connection);
    // If release() ran concurrently, it may have missed this connection.
    return !(released && held.remove(connection));
  }

  /** Returns whether new connections are served immediately. */
  boolean areReleased() {
    return released;
  }

  /** Releases all held connections. Later connections are served immediately. */
  void release() {
    released = true;
    for (Channel connection : List.copyOf(held)) {
      // If the removal fails, hold() has already let the connection proceed.
      if (held.remove(connection)) {
        connection.pipeline().fireUserEventTriggered(new Release());
      }
    }
  }
}
