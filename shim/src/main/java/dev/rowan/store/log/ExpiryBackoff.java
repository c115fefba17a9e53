package dev.rowan.store.log;

import dev.rowan.dialects.Batch;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadline;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Learns how many deletions are too many for one transaction of a database server, so that lease
 * expiry can stay below that number. Runs on the sequencer's thread.
 *
 * <p>No client can withdraw an expiry, so one that is too large would block all writes permanently.
 * The server's error doesn't always reveal the cause, which is why each failure is followed by an
 * empty append. The failure counts only if that probe succeeds, so an outage counts at most once.
 *
 * <pre>
 * deletions   40,000   0    40,000   0    40,000   0    10,000
 * outcome     fails    ok   fails    ok   fails    ok   ok
 * keysMax()   no limit                        20,000
 * </pre>
 */
final class ExpiryBackoff {
  private static final Logger log = LoggerFactory.getLogger(ExpiryBackoff.class);

  /** Failures of up to this many deletions are ignored, so small leases are never split. */
  private static final int DELETIONS_ALWAYS_TRIED = 2_000;

  private static final int FAILURES_MIN = 3;

  /** How long failures count after the latest one. The operator may have raised the limit. */
  private static final Duration RETENTION = Duration.ofMinutes(10);

  private final Clock clock;

  /** The deletions of a batch that has failed since the last successful append, or 0. */
  private long unconfirmed;

  private int failures;

  /** The deletions of the smallest batch among those failures. */
  private long failedDeletions;

  private Deadline retainedUntil;

  ExpiryBackoff(Clock clock) {
    this.clock = clock;
    this.retainedUntil = clock.after(Duration.ZERO);
  }

  /** Returns the number of keys that may expire in one transaction. */
  long keysMax() {
    return failures >= FAILURES_MIN && !retainedUntil.hasPassed()
        ? failedDeletions / 2
        : Long.MAX_VALUE;
  }

  boolean needsProbe() {
    return unconfirmed > 0;
  }

  void failed(Batch batch) {
    long deletions = batch.deletions();
    if (deletions > DELETIONS_ALWAYS_TRIED) {
      unconfirmed = deletions;
    }
  }

  /** Forgets the latest failure, because its probe can't succeed. */
  void discardUnconfirmed() {
    unconfirmed = 0;
  }

  void appended(Batch batch) {
    if (unconfirmed > 0 && batch.deletions() < unconfirmed) {
      countFailure();
    } else if (failures > 0 && batch.deletions() >= failedDeletions) {
      failures = 0;
    }
    unconfirmed = 0;
  }

  private void countFailure() {
    failures = retainedUntil.hasPassed() ? 1 : failures + 1;
    failedDeletions = failures == 1 ? unconfirmed : Math.min(failedDeletions, unconfirmed);
    retainedUntil = clock.after(RETENTION);
    if (failures >= FAILURES_MIN) {
      log.atWarn()
          .addKeyValue("deletions", failedDeletions)
          .log(
              "large deletions keep failing, so leases expire in smaller transactions. Check the"
                  + " database's limit on the size of a transaction");
    }
  }
}
