package dev.rowan.raft.transport;

import dev.rowan.raft.PeerTls;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;

/** Sets up TLS on a connection between members. Runs on the connection's event loop. */
final class PeerHandshakes {
  private static final long CLOSE_MILLIS_MAX = 100;

  private PeerHandshakes() {}

  static void dial(Channel channel, PeerTls tls, String host) {
    add(channel, tls, tls.client().newHandler(channel.alloc(), host, 0));
  }

  /**
   * Sets up TLS on an accepted connection. The caller's certificate is verified on another thread,
   * because that may involve DNS lookups. A caller on a unix socket is treated as coming from
   * localhost.
   */
  static void accept(Channel channel, PeerTls tls) {
    String host =
        channel.remoteAddress() instanceof InetSocketAddress from
            ? NetUtil.toAddressString(from.getAddress())
            : "127.0.0.1";
    SslHandler handler =
        tls.server().newHandler(channel.alloc(), host, 0, task -> PeerThreads.lookup().start(task));
    add(channel, tls, handler);
  }

  static boolean isSecure(Channel channel) {
    return channel.pipeline().get(SslHandler.class) != null;
  }

  private static void add(Channel channel, PeerTls tls, SslHandler handler) {
    // By default, closing a connection whose handshake is stuck would take three seconds.
    handler.setCloseNotifyFlushTimeoutMillis(CLOSE_MILLIS_MAX);
    handler
        .handshakeFuture()
        .addListener(done -> {
          if (done.isSuccess()) {
            // Invalidate the session, because a resumed session skips the certificate check, and
            // the certificate may have expired by then.
            handler.engine().getSession().invalidate();
          } else if (channel.isActive()) {
            // Report the failure only if the connection is still open. A closed connection means
            // that no handshake took place.
            tls.failed(handler.engine().getPeerHost(), done.cause());
          }
        });
    channel.pipeline().addLast(handler);
  }
}
