package dev.rowan.dialects.server;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives an append more time for each key that it deletes. No limit of a request bounds a range
 * deletion or the end of a lease, and a server is silent while it stores one. If the time is over,
 * the next large deletion gets twice as much, so each one commits in the end.
 *
 * <p>Used by the appending thread.
 */
public final class AppendTime {

  private static final Logger LOG = LoggerFactory.getLogger(AppendTime.class);

  /** Fewer deletions get no extra time, so that a failover is noticed soon. */
  private static final int DELETIONS_MIN = 16;

  /** Time for each deletion, and for all of them, before any doubling. */
  private static final Duration PER_DELETION = Duration.ofMillis(10);

  private static final Duration FIRST_MAX = Duration.ofMinutes(5);

  private static final int DOUBLINGS_MAX = 6;

  private int doublings;

  /** Whether a batch has so many deletions that the server's limits must not apply to it. */
  public static boolean isLarge(Batch batch) {
    return deletions(batch) >= DELETIONS_MIN;
  }

  private static long deletions(Batch batch) {
    long deletions = 0;
    for (LogRow row : batch.rows()) {
      deletions += row.deleted() ? 1 : 0;
    }
    return deletions + batch.meta().stream().filter(row -> row.blob() == null).count();
  }

  /**
   * The longest silence of the server during the append of a large batch.
   *
   * @param usualMillis the limit of other batches; 0 for none
   */
  int limitMillis(Batch batch, int usualMillis) {
    long extra = Math.min(FIRST_MAX.toMillis(), deletions(batch) * PER_DELETION.toMillis());
    return usualMillis == 0
        ? 0
        : Math.clamp((usualMillis + extra) << doublings, 1, Integer.MAX_VALUE);
  }

  /** The server has answered the append of a large batch. */
  void answered() {
    doublings = 0;
  }

  /** The append of a large batch has failed. */
  void failed(Batch batch, LogException failure) {
    Throwable cause = failure;
    while (cause != null && !(cause instanceof SocketTimeoutException)) {
      cause = cause.getCause();
    }
    if (cause != null && doublings < DOUBLINGS_MAX) {
      doublings++;
      LOG.atWarn()
          .addKeyValue("deletions", deletions(batch))
          .log(
              "the database did not store a large deletion in time; the next try gets twice as long");
    }
  }
}
