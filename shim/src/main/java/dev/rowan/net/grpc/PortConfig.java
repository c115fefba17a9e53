package dev.rowan.net.grpc;

import dev.rowan.net.tls.TlsContexts;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Configuration of a {@link ClientPort}.
 *
 * @param listen URLs for gRPC, and for HTTP unless it has its own; at least one
 * @param http URLs for HTTP only; empty to serve HTTP on the others
 * @param tls for https and unixs URLs; null if there are none
 * @param beginMax time until a connection's protocol must be known, TLS handshake included
 */
public record PortConfig(
    List<URI> listen,
    List<URI> http,
    @Nullable TlsContexts tls,
    Limits limits,
    Keepalive keepalive,
    Duration beginMax) {
  public PortConfig {
    listen = List.copyOf(listen);
    http = List.copyOf(http);
  }
}
