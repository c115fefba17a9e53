package dev.rowan.net.grpc;

import dev.rowan.net.tls.TlsContexts;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a {@link ClientPort}.
 *
 * @param listen the URLs for gRPC, and also for HTTP if {@code http} is empty; at least one
 * @param http the URLs for HTTP only; empty to serve HTTP on the gRPC URLs
 * @param tls the TLS contexts for https and unixs URLs; null if there are no such URLs
 * @param setupTimeout the timeout for detecting a new connection's protocol, including the TLS
 *     handshake
 */
public record PortConfig(
    List<URI> listen,
    List<URI> http,
    @Nullable TlsContexts tls,
    Limits limits,
    Keepalive keepalive,
    Duration setupTimeout) {
  public PortConfig {
    listen = List.copyOf(listen);
    http = List.copyOf(http);
  }
}
