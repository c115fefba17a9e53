package dev.rowan.follow.source;

import com.google.protobuf.ByteString;
import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.backup.transfer.LiveEtcd;
import dev.rowan.backup.transfer.LiveSource;
import dev.rowan.base.etcd.HostPort;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The source of a follower.
 *
 * @param urls client URLs of the source's members; at least one
 * @param caCert the CA certificates to trust; null for those that Java trusts
 * @param cert the client certificate, which needs {@code key}; null for none
 */
public record FollowConfig(
    List<URI> urls, @Nullable Path caCert, @Nullable Path cert, @Nullable Path key) {
  public FollowConfig {
    urls = List.copyOf(urls);
  }

  /** Whether a text is a member's URL: a scheme, a host and a port. */
  public static boolean isUrl(String text) {
    try {
      HostPort address = HostPort.find(new URI(text));
      return text.matches("https?://[^/?#@]+/?") && address != null && address.port() > 0;
    } catch (URISyntaxException e) {
      return false;
    }
  }

  /** Prepares a connection, and reads the certificates for it. */
  public LiveEtcd connect(URI url) throws CommandException {
    return LiveEtcd.connect(new LiveSource(url, caCert, cert, key, null, ByteString.EMPTY));
  }
}
