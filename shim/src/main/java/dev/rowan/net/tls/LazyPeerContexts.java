package dev.rowan.net.tls;

import dev.rowan.base.etcd.StartException;
import dev.rowan.raft.PeerTls;
import io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/**
 * The TLS contexts of a member that listens without TLS. It reads its files only when it dials a
 * member with TLS, so that it starts without them. Safe for any thread.
 */
public final class LazyPeerContexts implements PeerTls {
  private final PeerTlsConfig config;
  private @Nullable PeerContexts opened;

  public LazyPeerContexts(PeerTlsConfig config) {
    this.config = config;
  }

  private synchronized PeerContexts opened() {
    try {
      if (opened == null) {
        opened = PeerContexts.open(config);
      }
      return opened;
    } catch (StartException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  @Override
  public SslContext server() {
    return opened().server();
  }

  @Override
  public SslContext client() {
    return opened().client();
  }

  /** A handshake has opened the files. */
  @Override
  public void failed(String host, Throwable cause) {
    opened().failed(host, cause);
  }
}
