package dev.rowan.backup.transfer;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.HostPort;
import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A running etcd, and the credentials for it.
 *
 * @param endpoint {@code http://host:port} or {@code https://host:port}
 * @param caCert the CA certificates to trust; null for those that Java trusts
 * @param cert the client certificate, which needs {@code key}; null for none
 * @param user as {@code name:password}; null for none
 * @param prefix of the keys to import; empty for all
 */
public record LiveSource(
    URI endpoint,
    @Nullable Path caCert,
    @Nullable Path cert,
    @Nullable Path key,
    @Nullable String user,
    ByteString prefix) {
  private static final int DEFAULT_PORT = 2379;

  String host() {
    return HostPort.of(endpoint).host();
  }

  int port() {
    int port = HostPort.of(endpoint).port();
    return port < 0 ? DEFAULT_PORT : port;
  }

  /** Omits the password. */
  @Override
  public String toString() {
    return endpoint.toString();
  }
}
