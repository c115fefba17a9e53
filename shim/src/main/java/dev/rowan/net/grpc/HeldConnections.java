package dev.rowan.net.grpc;

import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.List;

/**
 * The gRPC connections that were opened before the services exist. They get no answer until then,
 * not even HTTP/2's first frame. A client therefore treats the server as not connected and uses its
 * other endpoints, as with an etcd that is starting. Safe for any thread.
 */
final class HeldConnections {
  private final ChannelGroup held = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private volatile boolean released;

  /** Event that lets a held connection begin. */
  record Release() {}

  /**
   * Holds a connection unless the services exist. Returns whether it must wait for {@link Release}.
   * Runs on the connection's event loop.
   */
  boolean hold(Channel connection) {
    if (released) {
      return false;
    }
    held.add(connection);
    // If it was released in the meantime, the event may have missed this connection.
    return !(released && held.remove(connection));
  }

  /** Whether new connections are served at once. */
  boolean areReleased() {
    return released;
  }

  /** Lets all held connections begin, and later ones at once. */
  void release() {
    released = true;
    for (Channel connection : List.copyOf(held)) {
      // If removing fails, hold() has already let the connection begin.
      if (held.remove(connection)) {
        connection.pipeline().fireUserEventTriggered(new Release());
      }
    }
  }
}
