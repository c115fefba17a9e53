package dev.rowan.features.mirror.source;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.HostPort;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings for connecting to a mirror's source.
 *
 * @param urls the client URLs of the source's members; at least one
 * @param caCert the CA certificates to trust, or null to use Java's default trust store
 * @param cert the client certificate, which requires {@code key}, or null for none
 */
public record MirrorConfig(
    List<URI> urls, @Nullable Path caCert, @Nullable Path cert, @Nullable Path key) {
  public MirrorConfig {
    urls = List.copyOf(urls);
  }

  /** Returns whether a string is a valid member URL, consisting of a scheme, a host and a port. */
  public static boolean isUrl(String text) {
    try {
      HostPort address = HostPort.find(new URI(text));
      return text.matches("https?://[^/?#@]+/?") && address != null && address.port() > 0;
    } catch (URISyntaxException e) {
      return false;
    }
  }

  /** Creates a connection to a URL, reading the certificate files that it needs. */
  public LiveEtcd connect(URI url) throws CommandException {
    return LiveEtcd.connect(new LiveSource(url, caCert, cert, key, null, ByteString.EMPTY));
  }
}
