package dev.rowan.net.tls;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * Remembers the reasons for failed handshakes for a minute, so that each reason is logged only once
 * even though peers retry many times a second. Thread-safe.
 */
public final class RecentHandshakeFailures {
  private static final long KEPT_NANOS = Duration.ofMinutes(1).toNanos();

  /**
   * The maximum number of remembered reasons. A limit is needed because untrusted clients can cause
   * any number of distinct failures.
   */
  private static final int REASONS_MAX = 200;

  /**
   * The hash codes of the reasons. The text isn't stored because it may quote a large certificate.
   */
  private final Set<Integer> seen = new HashSet<>();

  private long clearedNanos = System.nanoTime();

  /** Records a reason, and returns whether it is new and should be logged. */
  public synchronized boolean isNew(String reason) {
    long now = System.nanoTime();
    if (now - clearedNanos > KEPT_NANOS) {
      seen.clear();
      clearedNanos = now;
    }
    return seen.size() < REASONS_MAX && seen.add(reason.hashCode());
  }
}
