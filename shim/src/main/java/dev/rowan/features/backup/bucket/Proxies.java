package dev.rowan.features.backup.bucket;

import com.google.common.base.Splitter;
import com.google.common.net.InetAddresses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Chooses the proxy for a request according to {@code HTTPS_PROXY}, {@code HTTP_PROXY} and {@code
 * NO_PROXY}.
 */
record Proxies(Map<String, String> environment) {

  private static final int DEFAULT_PORT = 80;
  private static final Pattern NETWORK = Pattern.compile("(.+)/([0-9]{1,3})");

  /**
   * Returns the proxy's URL, including its port, or an empty result for a direct connection.
   *
   * @throws UncheckedIOException if the environment variable is malformed
   */
  Optional<URI> of(String scheme, String host, int port) {
    String name = variable(scheme + "_proxy").isEmpty() ? "http_proxy" : scheme + "_proxy";
    String lower = host.toLowerCase(Locale.ROOT);
    boolean direct =
        variable(name).isEmpty()
            || Splitter.onPattern("[,|\\s]")
                .omitEmptyStrings()
                .splitToStream(variable("no_proxy").toLowerCase(Locale.ROOT))
                .anyMatch(entry -> covers(entry, lower) || covers(entry, lower + ":" + port));
    return direct ? Optional.empty() : Optional.of(parse(name));
  }

  private String variable(String name) {
    String lower = environment.getOrDefault(name, "").strip();
    return lower.isEmpty()
        ? environment.getOrDefault(name.toUpperCase(Locale.ROOT), "").strip()
        : lower;
  }

  private static boolean covers(String entry, String host) {
    Matcher network = NETWORK.matcher(entry);
    if (network.matches()) {
      return contains(network.group(1), Integer.parseInt(network.group(2)), host);
    }
    String domain = entry.replaceFirst("^\\*?\\.", "");
    return entry.equals("*") || host.equals(domain) || host.endsWith("." + domain);
  }

  private static boolean contains(String network, int bits, String host) {
    if (!InetAddresses.isInetAddress(network) || !InetAddresses.isUriInetAddress(host)) {
      return false;
    }
    InetAddress first = InetAddresses.forString(network);
    InetAddress address = InetAddresses.forUriString(host);
    int free = Byte.SIZE * first.getAddress().length - bits;
    return first.getAddress().length == address.getAddress().length
        && InetAddresses.toBigInteger(first).xor(InetAddresses.toBigInteger(address)).bitLength()
            <= free;
  }

  private URI parse(String name) {
    String text = variable(name);
    try {
      URI url = new URI(text.contains("://") ? text : "http://" + text);
      if (url.getHost() != null && url.getScheme().matches("(?i)https?")) {
        int port = url.getPort() < 0 ? DEFAULT_PORT : url.getPort();
        return new URI("http", url.getUserInfo(), url.getHost(), port, null, null, null);
      }
    } catch (URISyntaxException e) {
      // Fall through to an error that omits the URL, because the URL may contain a password.
    }
    throw new UncheckedIOException(
        new IOException(name.toUpperCase(Locale.ROOT) + " must be a URL like http://proxy:3128"));
  }
}
