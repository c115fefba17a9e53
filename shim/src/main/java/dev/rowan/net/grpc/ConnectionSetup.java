package dev.rowan.net.grpc;

import dev.rowan.net.grpc.Negotiator.GrpcConnection;
import dev.rowan.net.tls.TlsContexts;
import io.netty.channel.ChannelHandler;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The protocols that one listening address accepts.
 *
 * @param plain whether connections without TLS are allowed
 * @param tls for connections with TLS; null if they are not allowed
 * @param held gRPC connections that wait for the services
 * @param http for HTTP/1.1 connections; null if they are not allowed
 * @param beginMax time until a connection's protocol must be known, TLS handshake included
 */
record ConnectionSetup(
    boolean plain,
    @Nullable TlsContexts tls,
    HeldConnections held,
    @Nullable HttpConnections http,
    Duration beginMax) {
  /** The first handler of a new connection. It finds out the protocol and then replaces itself. */
  ChannelHandler begin(@Nullable GrpcConnection grpc) {
    return tls != null ? new TlsDetection(this, tls, grpc) : protocol(grpc, false);
  }

  ProtocolDetection protocol(@Nullable GrpcConnection grpc, boolean secured) {
    return new ProtocolDetection(this, grpc, secured);
  }
}
