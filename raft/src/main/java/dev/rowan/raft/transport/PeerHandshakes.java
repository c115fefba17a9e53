package dev.rowan.raft.transport;

import dev.rowan.raft.PeerTls;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;

/** Sets up TLS on a connection between members. Runs on the connection's event loop. */
final class PeerHandshakes {
  private PeerHandshakes() {}

  static void dial(Channel channel, PeerTls tls, InetSocketAddress target) {
    SslContext context = tls.client();
    add(
        channel,
        tls,
        context.newHandler(channel.alloc(), target.getHostString(), target.getPort()));
  }

  /** The check of a caller's certificate may look up names, so it runs on another thread. */
  static void accept(Channel channel, PeerTls tls) {
    InetSocketAddress from = (InetSocketAddress) channel.remoteAddress();
    SslHandler handler =
        tls.server()
            .newHandler(
                channel.alloc(),
                NetUtil.toAddressString(from.getAddress()),
                from.getPort(),
                task -> PeerThreads.lookup().start(task));
    add(channel, tls, handler);
  }

  private static void add(Channel channel, PeerTls tls, SslHandler handler) {
    handler
        .handshakeFuture()
        .addListener(done -> {
          if (done.isSuccess()) {
            // A resumed session would skip the check of a certificate that has expired since.
            handler.engine().getSession().invalidate();
          } else if (channel.isActive()) {
            // Without a connection there was no handshake.
            tls.failed(handler.engine().getPeerHost(), done.cause());
          }
        });
    channel.pipeline().addLast(handler);
  }
}
