package dev.rowan.raft;

import io.netty.handler.ssl.SslContext;

/**
 * Mutual TLS between members. Called for each connection, so that certificates can be replaced
 * while the member runs.
 */
public interface PeerTls {

  /** For incoming connections. The engine's peer host is the caller's address. */
  SslContext server();

  /**
   * For outgoing connections. The other certificate must name the host of the address.
   *
   * @throws IllegalStateException if this member has no usable certificate
   */
  SslContext client();

  /** False if {@link #server} admits anyone, although {@link #client} checks certificates. */
  default boolean checksCallers() {
    return true;
  }

  /** Reports a member's address. A certificate for its host may then count as a member's. */
  default void expect(String address) {}

  /** Reports a handshake with a host that failed, on either side. */
  default void failed(String host, Throwable cause) {}
}
