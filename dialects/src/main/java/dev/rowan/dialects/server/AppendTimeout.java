package dev.rowan.dialects.server;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Extends an append's timeout in proportion to the number of keys that it deletes. A range deletion
 * or a lease expiry can be arbitrarily large, and the server sends nothing while it processes the
 * append. If the timeout expires, it is doubled for the next large deletion, so that every deletion
 * eventually commits.
 *
 * <p>Used only by the appending thread.
 */
public final class AppendTimeout {

  private static final Logger LOG = LoggerFactory.getLogger(AppendTimeout.class);

  /**
   * The minimum number of deletions for which a batch gets a longer timeout. Smaller batches keep
   * the usual timeout, so that a failover is detected quickly.
   */
  private static final int DELETIONS_MIN = 16;

  /**
   * The extra time that an append is allowed per deletion. The total extra time is capped at {@link
   * #EXTRA_TIME_MAX}, before any doubling after a timeout.
   */
  private static final Duration PER_DELETION = Duration.ofMillis(10);

  private static final Duration EXTRA_TIME_MAX = Duration.ofMinutes(5);

  private static final int DOUBLINGS_MAX = 6;

  private int doublings;

  /**
   * Returns whether a batch has so many deletions that it must be exempt from the server's
   * timeouts.
   */
  public static boolean isLarge(Batch batch) {
    return batch.deletions() >= DELETIONS_MIN;
  }

  /**
   * Returns the network timeout for appending a large batch.
   *
   * @param usualMillis the timeout for other batches, or 0 for no timeout
   */
  int limitMillis(Batch batch, int usualMillis) {
    long extra = Math.min(EXTRA_TIME_MAX.toMillis(), batch.deletions() * PER_DELETION.toMillis());
    return usualMillis == 0
        ? 0
        : Math.clamp((usualMillis + extra) << doublings, 1, Integer.MAX_VALUE);
  }

  /** Resets the timeout after the server has responded to the append of a large batch. */
  void succeeded() {
    doublings = 0;
  }

  /** Records that the append of a large batch failed, and doubles the timeout if it had expired. */
  void failed(Batch batch, LogException failure) {
    Throwable cause = failure;
    while (cause != null && !(cause instanceof SocketTimeoutException)) {
      cause = cause.getCause();
    }
    if (cause != null && doublings < DOUBLINGS_MAX) {
      doublings++;
      LOG.atWarn()
          .addKeyValue("deletions", batch.deletions())
          .log("a large deletion timed out in the database; retrying with twice the timeout");
    }
  }
}
