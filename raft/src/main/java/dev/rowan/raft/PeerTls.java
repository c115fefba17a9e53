package dev.rowan.raft;

import io.netty.handler.ssl.SslContext;

/**
 * Provides mutual TLS between members. It is called for each connection, so that certificates can
 * be replaced while the member is running.
 */
public interface PeerTls {

  /**
   * Returns the context for incoming connections. The engine's peer host is the caller's address.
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
   * Returns whether {@link #server} verifies the certificates of callers. {@link #client} verifies
   * certificates either way.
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
