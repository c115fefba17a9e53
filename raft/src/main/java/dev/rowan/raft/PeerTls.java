package dev.rowan.raft;

import io.netty.handler.ssl.SslContext;

/**
 * Provides mutual TLS between members. It is called for each connection, so that certificates can
 * be replaced while the member is running.
 */
public interface PeerTls {

  /**
   * Returns the TLS context for incoming connections. The caller's address is passed to the SSL
   * engine as its peer host.
   */
  SslContext server();

  /**
   * Returns the context for outgoing connections. The peer's certificate must be valid for the host
   * being connected to.
   *
   * @throws IllegalStateException if this member has no usable certificate
   */
  SslContext client();

  /**
   * Returns whether incoming connections ({@link #server}) verify the peer's certificate. Outgoing
   * connections ({@link #client}) always do.
   */
  default boolean checksCallers() {
    return true;
  }

  /**
   * Registers a member's address, so that certificates for that host can be accepted on peer
   * connections.
   */
  default void expect(String address) {}

  /** Reports a failed handshake with a host, on either an incoming or an outgoing connection. */
  default void failed(String host, Throwable cause) {}
}
