package dev.rowan.api.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Restricts an HTTP server on the loopback interface to a single browser, because every user of the
 * host can reach the port. The browser exchanges a one-time token for a cookie. Browsers send a
 * host's cookies to all of its ports, so the pages and the cookie are also scoped to a random path
 * that other local servers don't know. Thread-safe.
 */
final class BrowserSession {
  private static final String COOKIE = "rowan-console";
  private static final String TOKEN = "token";
  private static final int SECRET_BYTES = 16;

  private final String token = secret();
  private final String session = secret();
  private final String root = "/" + secret();
  private final AtomicBoolean used = new AtomicBoolean();

  private static String secret() {
    byte[] bytes = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /** Returns the path and query string that a browser must open to obtain the session cookie. */
  String loginPath() {
    return "/?" + TOKEN + "=" + token;
  }

  /**
   * Returns the request's path without the random prefix, or null if the request is not authorized.
   */
  @Nullable String admit(String path, HttpHeaders headers) {
    boolean known =
        headers.getAll(HttpHeaderNames.COOKIE).stream()
            .flatMap(header -> ServerCookieDecoder.LAX.decodeAll(header).stream())
            .anyMatch(cookie -> cookie.name().equals(COOKIE) && isSame(session, cookie.value()));
    return known && path.startsWith(root + "/") ? path.substring(root.length()) : null;
  }

  /**
   * Responds to a request that {@link #admit} rejected, exchanging a valid token for the cookie.
   */
  BufferedResponse answer(Map<String, List<String>> query) {
    boolean hasValidToken =
        query.getOrDefault(TOKEN, List.of()).stream().anyMatch(each -> isSame(token, each));
    if (!hasValidToken || used.getAndSet(true)) {
      return BufferedResponse.error(
          HttpResponseStatus.FORBIDDEN,
          (hasValidToken
                  ? "This address has already been used."
                  : "Open this console with the address that rowan console printed.")
              + " Run rowan console again to get a new address.");
    }
    return BufferedResponse.empty(HttpResponseStatus.SEE_OTHER)
        .with("Location", root + Console.PATH + "/")
        .with("Cache-Control", "no-store")
        .with(
            "Set-Cookie", COOKIE + "=" + session + "; Path=" + root + "/; HttpOnly; SameSite=Lax");
  }

  /** Compares two strings in constant time. */
  private static boolean isSame(String secret, String given) {
    return MessageDigest.isEqual(
        secret.getBytes(StandardCharsets.UTF_8), given.getBytes(StandardCharsets.UTF_8));
  }
}
