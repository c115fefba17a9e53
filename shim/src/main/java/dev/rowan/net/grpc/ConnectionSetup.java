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
 * @param tls the contexts for TLS connections, or null if TLS is not allowed
 * @param held the gRPC connections that are waiting for the services to start
 * @param http the handler for HTTP/1.1 connections, or null if they are not allowed
 * @param beginMax the timeout for detecting a connection's protocol, including the TLS handshake
 */
record ConnectionSetup(
    boolean plain,
    @Nullable TlsContexts tls,
    HeldConnections held,
    @Nullable HttpConnections http,
    Duration beginMax) {
  /**
   * Returns the first handler for a new connection, which detects the protocol and then replaces
   * itself.
   */
  ChannelHandler firstHandler(@Nullable GrpcConnection grpc) {
    return tls != null ? new TlsDetection(this, tls, grpc) : protocol(grpc, false);
  }

  ProtocolDetection protocol(@Nullable GrpcConnection grpc, boolean secured) {
    return new ProtocolDetection(this, grpc, secured);
  }
}
