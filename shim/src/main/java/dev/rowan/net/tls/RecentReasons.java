package dev.rowan.net.tls;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * Remembers for a minute why handshakes failed. Peers retry many times a second, so the log takes
 * each reason once. Safe for any thread.
 */
public final class RecentReasons {
  private static final long KEPT_NANOS = Duration.ofMinutes(1).toNanos();

  /** Strangers can make up any number of reasons. */
  private static final int REASONS_MAX = 200;

  /** Hash codes, because a reason may quote a large certificate. */
  private final Set<Integer> seen = new HashSet<>();

  private long clearedNanos = System.nanoTime();

  /** Whether to log a reason. Remembers it. */
  public synchronized boolean isNew(String reason) {
    long now = System.nanoTime();
    if (now - clearedNanos > KEPT_NANOS) {
      seen.clear();
      clearedNanos = now;
    }
    return seen.size() < REASONS_MAX && seen.add(reason.hashCode());
  }
}
