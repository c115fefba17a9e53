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
 * Lets one browser into a site on loopback, which every user of the machine can reach. The browser
 * trades a token for a cookie, once. Browsers send a host's cookies to all of its ports. So the
 * site and its cookie also have a random path, which other local servers don't know. Any thread.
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

  /** The path and query that open the site. */
  String entrance() {
    return "/?" + TOKEN + "=" + token;
  }

  /** The path within the site; null if the request may not enter. */
  @Nullable String admit(String path, HttpHeaders headers) {
    boolean known =
        headers.getAll(HttpHeaderNames.COOKIE).stream()
            .flatMap(header -> ServerCookieDecoder.LAX.decodeAll(header).stream())
            .anyMatch(cookie -> cookie.name().equals(COOKIE) && isSame(session, cookie.value()));
    return known && path.startsWith(root + "/") ? path.substring(root.length()) : null;
  }

  /** Answers a request that wasn't admitted. */
  Answer answer(Map<String, List<String>> query) {
    boolean invited =
        query.getOrDefault(TOKEN, List.of()).stream().anyMatch(each -> isSame(token, each));
    if (!invited || used.getAndSet(true)) {
      return Answer.error(
          HttpResponseStatus.FORBIDDEN,
          (invited
                  ? "This address was used already."
                  : "This console needs the address that rowan console has printed.")
              + " Start rowan console again for a new one.");
    }
    return Answer.empty(HttpResponseStatus.SEE_OTHER)
        .with("Location", root + Console.PATH + "/")
        .with("Cache-Control", "no-store")
        .with(
            "Set-Cookie", COOKIE + "=" + session + "; Path=" + root + "/; HttpOnly; SameSite=Lax");
  }

  /** Compares in constant time. */
  private static boolean isSame(String secret, String given) {
    return MessageDigest.isEqual(
        secret.getBytes(StandardCharsets.UTF_8), given.getBytes(StandardCharsets.UTF_8));
  }
}
