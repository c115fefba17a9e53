package dev.rowan.api.http;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.net.tls.SubjectNames;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Locale;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Decides which requests are allowed, and which web pages may read the responses (H-1, A-12). A set
 * that contains {@code *} allows every value.
 *
 * @param origins the origins, in addition to the server's own, whose pages may call the gateway and
 *     read its responses
 * @param hosts the host names that clients may use to reach a server without TLS. This blocks DNS
 *     rebinding, in which a page's own host name is made to resolve to the server's address
 * @param certificatesAreUsers whether a client certificate's common name identifies a user. The
 *     gateway can't authenticate users this way, so it then rejects certificates that have a common
 *     name
 */
public record HttpOrigins(
    Set<String> origins, Set<String> hosts, BooleanSupplier certificatesAreUsers) {
  private static final Pattern PORT = Pattern.compile(":[0-9]*$");

  private static final Pattern DEFAULT_PORT =
      Pattern.compile("^(http://.*):80$|^(https://.*):443$");

  public HttpOrigins {
    origins = origins.stream().map(HttpOrigins::normalized).collect(Collectors.toUnmodifiableSet());
    hosts = Set.copyOf(hosts);
  }

  /**
   * Returns the error response for a request that is not allowed, or null if the request is
   * allowed.
   */
  @Nullable BufferedResponse rejection(HttpRequest head, String path, @Nullable SSLSession tls) {
    HttpHeaders headers = head.headers();
    if (path.startsWith(Gateway.PREFIX)
        && !head.method().equals(HttpMethod.OPTIONS)
        && !allowsOrigin(headers, tls != null)) {
      return Gateway.error(EtcdError.OTHER_ORIGIN.status());
    }
    if (tls == null) {
      String host = host(headers);
      return allows(hosts, host)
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

  private static String host(HttpHeaders headers) {
    String host = headers.get(HttpHeaderNames.HOST, "");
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
