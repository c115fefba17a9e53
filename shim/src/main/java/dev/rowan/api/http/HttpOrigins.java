package dev.rowan.api.http;

import com.google.common.collect.Sets;
import com.google.common.net.InetAddresses;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.net.tls.SubjectNames;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Locale;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Decides which requests are allowed, and which web pages may read the responses (H-1, A-12). A set
 * that contains {@code *} allows every value.
 *
 * @param origins the origins, in addition to the server's own, whose pages may call the gateway and
 *     read its responses
 * @param hosts the host names that clients may use to reach a server without TLS. This blocks DNS
 *     rebinding, in which a page's own host name is made to resolve to the server's address. If the
 *     set is empty, only a browser's requests to a loopback address are checked
 * @param ownNames the host names that those requests may use, besides localhost, IP addresses and
 *     the hosts of {@code origins}
 * @param certificatesAreUsers whether a client certificate's common name identifies a user. The
 *     gateway can't authenticate users this way, so it then rejects certificates that have a common
 *     name
 */
public record HttpOrigins(
    Set<String> origins,
    Set<String> hosts,
    Set<String> ownNames,
    BooleanSupplier certificatesAreUsers) {
  private static final Pattern PORT = Pattern.compile(":[0-9]*$");

  private static final Pattern DEFAULT_PORT =
      Pattern.compile("^(http://.*):80$|^(https://.*):443$");

  public HttpOrigins {
    origins = origins.stream().map(HttpOrigins::normalized).collect(Collectors.toUnmodifiableSet());
    hosts = Set.copyOf(hosts);
    ownNames =
        Stream.concat(ownNames.stream(), origins.stream().map(HttpOrigins::hostOfOrigin))
            .map(name -> name.toLowerCase(Locale.ROOT))
            .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the rules for --listen-metrics-urls, to which --host-whitelist doesn't apply. */
  HttpOrigins forMetrics() {
    Set<String> names = Sets.union(ownNames, hosts);
    return new HttpOrigins(Set.of(), Set.of(), names, () -> false);
  }

  /**
   * Returns the error response for a request that is not allowed, or null if the request is
   * allowed.
   *
   * @param local the address at which the connection arrived
   */
  @Nullable BufferedResponse rejection(
      HttpRequest head, String path, @Nullable SSLSession tls, SocketAddress local) {
    HttpHeaders headers = head.headers();
    if (path.startsWith(Gateway.PREFIX)
        && !head.method().equals(HttpMethod.OPTIONS)
        && !allowsOrigin(headers, tls != null)) {
      return Gateway.error(EtcdError.OTHER_ORIGIN.status());
    }
    if (tls == null) {
      String host = host(headers.get(HttpHeaderNames.HOST, ""));
      return (hosts.isEmpty() ? !isRebound(headers, host, local) : allows(hosts, host))
          ? null
          : BufferedResponse.error(
              HttpResponseStatus.MISDIRECTED_REQUEST,
              "the host \"" + host + "\" is not listed in --host-whitelist");
    }
    if (path.startsWith(Gateway.PREFIX) && certificatesAreUsers.getAsBoolean() && hasName(tls)) {
      return BufferedResponse.error(
          HttpResponseStatus.BAD_REQUEST,
          "CommonName of client sending a request against gateway will be ignored and not used as"
              + " expected");
    }
    return null;
  }

  /** Returns whether a browser has reached a loopback address under another site's host name. */
  private boolean isRebound(HttpHeaders headers, String host, SocketAddress local) {
    // A browser sends no Origin header when a page reads from its own origin.
    boolean browser =
        headers.contains(HttpHeaderNames.ORIGIN)
            || headers.contains("Sec-Fetch-Site")
            || headers.get(HttpHeaderNames.USER_AGENT, "").startsWith("Mozilla/");
    String name = host.toLowerCase(Locale.ROOT);
    boolean own =
        allows(ownNames, name)
            || ("." + name).endsWith(".localhost")
            || InetAddresses.isInetAddress(name)
            || InetAddresses.isUriInetAddress(name);
    return browser
        && !own
        && local instanceof InetSocketAddress address
        && address.getAddress().isLoopbackAddress();
  }

  private static String hostOfOrigin(String origin) {
    return host(origin.substring(origin.lastIndexOf('/') + 1));
  }

  /**
   * Returns whether the request's origin is allowed. CORS response headers alone can't block a
   * plain POST or a WebSocket, because browsers send no preflight request for them. Clients other
   * than browsers send no Origin header.
   */
  private boolean allowsOrigin(HttpHeaders headers, boolean tls) {
    String given = headers.get(HttpHeaderNames.ORIGIN);
    if (given == null || allows(origins, normalized(given))) {
      return true;
    }
    // The browser's Sec-Fetch-Site header takes precedence, because a proxy may have changed the
    // host and the scheme.
    String site = headers.get("Sec-Fetch-Site");
    if (site != null) {
      return site.equals("same-origin");
    }
    String origin = normalized(given);
    String host = headers.get(HttpHeaderNames.HOST, "");
    // An https origin is accepted even on a connection without TLS, because a proxy may have
    // terminated TLS.
    return origin.equals(normalized("https://" + host))
        || (!tls && origin.equals(normalized("http://" + host)));
  }

  /**
   * Normalizes an origin to the form that browsers send: in lower case, and without the scheme's
   * default port.
   */
  private static String normalized(String origin) {
    return DEFAULT_PORT.matcher(origin.toLowerCase(Locale.ROOT)).replaceFirst("$1$2");
  }

  /** Removes the port from the value of a Host header. */
  private static String host(String host) {
    boolean bareIpv6 = host.indexOf(':') != host.lastIndexOf(':') && !host.startsWith("[");
    String name = bareIpv6 ? host : PORT.matcher(host).replaceFirst("");
    return name.startsWith("[") && name.endsWith("]") && !name.equals(host)
        ? name.substring(1, name.length() - 1)
        : name;
  }

  private static boolean hasName(SSLSession tls) {
    String name = SubjectNames.commonName(tls);
    return name != null && !name.isEmpty();
  }

  /**
   * Returns the value for the response's Access-Control-Allow-Origin header, or null to omit the
   * header.
   */
  @Nullable String allowedOrigin(HttpHeaders headers) {
    if (allows(origins, "*")) {
      return "*";
    }
    String origin = headers.get(HttpHeaderNames.ORIGIN, "");
    return origins.contains(normalized(origin)) ? origin : null;
  }

  private static boolean allows(Set<String> set, String value) {
    return set.contains("*") || set.contains(value);
  }
}
