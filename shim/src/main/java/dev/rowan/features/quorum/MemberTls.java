package dev.rowan.features.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.net.tls.PeerContexts;
import dev.rowan.net.tls.PeerTlsConfig;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerTls;
import io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/** Supplies a member's TLS contexts to Raft. Thread-safe. */
final class MemberTls implements PeerTls {
  private final PeerTlsConfig config;
  private final boolean listens;
  private @Nullable PeerContexts opened;

  /**
   * Creates the TLS contexts of a member.
   *
   * @param listens whether the member listens with TLS. If it doesn't, the files are read only when
   *     it first dials a member that uses TLS, so that it can start without them
   */
  MemberTls(PeerTlsConfig config, boolean listens) throws StartException {
    this.config = config;
    this.listens = listens;
    opened = listens ? PeerContexts.open(config) : null;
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

  /**
   * Reports a failed handshake. The files are already loaded at this point, because the handshake
   * needed them.
   */
  @Override
  public void failed(String host, Throwable cause) {
    opened().failed(host, cause);
  }

  @Override
  public boolean checksCallers() {
    return !listens || opened().checksCallers();
  }

  @Override
  public void expect(String address) {
    if (listens) {
      opened().addMemberHost(PeerAddress.host(address));
    }
  }
}
