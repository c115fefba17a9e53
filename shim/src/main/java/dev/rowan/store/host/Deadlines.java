package dev.rowan.store.host;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Rejects the calls of a store that have timed out. It checks once a second, and more often while a
 * call is about to time out. Runs on the timer thread.
 */
public final class Deadlines {
  /** {@link WaitingCalls#rejectLate} returns it if no call waits. */
  public static final long NONE = Long.MAX_VALUE;

  /** Shortest time between two checks. A call is rejected at most so much too late. */
  public static final Duration PRECISION = Duration.ofMillis(100);

  /** Longest time between two checks: less than any request's timeout. */
  private static final Duration PAUSE_MAX = Duration.ofSeconds(1);

  private final List<WaitingCalls> all = new CopyOnWriteArrayList<>();

  /** Calls that wait somewhere. */
  public interface WaitingCalls {
    /**
     * Rejects the calls whose deadline has passed.
     *
     * @return nanoseconds until the next deadline, or {@link #NONE}
     */
    long rejectLate(long nowNanos);
  }

  public void add(WaitingCalls calls) {
    all.add(calls);
  }

  /** Rejects the calls that are late at a time. Returns the pause until the next check. */
  public Duration check(long nowNanos) {
    long next = NONE;
    for (WaitingCalls calls : all) {
      next = Math.min(next, calls.rejectLate(nowNanos));
    }
    return Duration.ofNanos(Math.clamp(next, PRECISION.toNanos(), PAUSE_MAX.toNanos()));
  }
}
