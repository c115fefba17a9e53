package dev.rowan.tls;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Duration;
import javax.net.ssl.SSLHandshakeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why handshakes fail. Peers retry many times a second, so each reason is logged once a
 * minute. Safe for any thread.
 */
final class FailedHandshakes {
  private static final Logger LOG = LoggerFactory.getLogger(FailedHandshakes.class);

  /** Lines in a minute. Strangers can make up any number of reasons. */
  private static final int REASONS_MAX = 1000;

  /** Characters of a reason, which may quote a stranger's certificate. */
  private static final int REASON_CHARS_MAX = 1000;

  private final Cache<String, Boolean> logged =
      Caffeine.newBuilder().executor(Runnable::run).expireAfterWrite(Duration.ofMinutes(1)).build();

  /** Ignores a peer that merely went away, as a probe of the port does. */
  void log(String remote, Throwable cause) {
    if (!(cause instanceof SSLHandshakeException)) {
      return;
    }
    String whole = String.valueOf(cause.getMessage());
    String reason = whole.substring(0, Math.min(whole.length(), REASON_CHARS_MAX));
    logged.cleanUp();
    if (logged.estimatedSize() < REASONS_MAX && logged.asMap().putIfAbsent(reason, true) == null) {
      LOG.atWarn()
          .addKeyValue("remote", remote)
          .addKeyValue("error", reason)
          .log("a TLS handshake failed");
    }
  }
}
