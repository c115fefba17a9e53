package dev.rowan.store.host;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Rejects a store's calls when they time out. It checks once per second, and more often when a call
 * is about to time out. Runs on the timer thread.
 */
public final class Deadlines {
  /** The value that {@link WaitingCalls#rejectLate} returns if no call is pending. */
  public static final long NONE = Long.MAX_VALUE;

  /** The minimum interval between checks. A timed-out call is rejected at most this late. */
  public static final Duration PRECISION = Duration.ofMillis(100);

  /** The maximum interval between checks, which is shorter than any request's timeout. */
  private static final Duration CHECK_INTERVAL_MAX = Duration.ofSeconds(1);

  private final List<WaitingCalls> all = new CopyOnWriteArrayList<>();

  /** A collection of pending calls that can time out. */
  public interface WaitingCalls {
    /**
     * Rejects the calls whose deadline has passed.
     *
     * @return the nanoseconds until the next deadline, or {@link #NONE}
     */
    long rejectLate(long nowNanos);
  }

  public void add(WaitingCalls calls) {
    all.add(calls);
  }

  /**
   * Rejects the calls that have timed out by the given time. Returns the delay until the next
   * check.
   */
  public Duration check(long nowNanos) {
    long next = NONE;
    for (WaitingCalls calls : all) {
      next = Math.min(next, calls.rejectLate(nowNanos));
    }
    return Duration.ofNanos(Math.clamp(next, PRECISION.toNanos(), CHECK_INTERVAL_MAX.toNanos()));
  }
}
