package dev.rowan.net.client;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.HostPort;
import dev.rowan.net.grpc.UnixSockets;
import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The address of a running etcd server, and the credentials for it.
 *
 * @param endpoint {@code http://host:port}, {@code https://host:port} or the URL of a Unix socket
 * @param caCert the CA certificates to trust, or null to use Java's default trust store
 * @param cert the client certificate, which requires {@code key}; null for none
 * @param user the credentials as {@code name:password}; null for none
 * @param prefix the prefix of the keys to import; empty to import all keys
 */
public record LiveSource(
    URI endpoint,
    @Nullable Path caCert,
    @Nullable Path cert,
    @Nullable Path key,
    @Nullable String user,
    ByteString prefix) {
  private static final int DEFAULT_PORT = 2379;

  public boolean isUnixSocket() {
    return UnixSockets.isUrl(endpoint.toString());
  }

  /** As in etcdctl, a {@code unix://} URL uses TLS if a certificate is specified. */
  boolean usesTls() {
    return switch (endpoint.getScheme()) {
      case "http" -> false;
      case "unix" -> caCert != null || cert != null;
      default -> true;
    };
  }

  String host() {
    return isUnixSocket() ? UnixSockets.serverName(endpoint) : HostPort.of(endpoint).host();
  }

  int port() {
    int port = HostPort.of(endpoint).port();
    return port < 0 ? DEFAULT_PORT : port;
  }

  /** Returns only the endpoint, so that the password is never printed. */
  @Override
  public String toString() {
    return endpoint.toString();
  }
}
