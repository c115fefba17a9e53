package dev.rowan.raft.ratis;

import java.time.Duration;

/**
 * Detects a leader's disk that is much slower than the others'. Each write waits for that disk,
 * although it never stalls. Used by one thread.
 */
final class SlowFlushes {
  /** Flushes in a row, because a single one may have met a checkpoint or a snapshot. */
  private static final int SLOW_MAX = 3;

  private final long limitNanos;
  private long flushed = -1;

  /** The last time at which the leader had flushed, or the others were not ahead of it. */
  private long levelNanos;

  private boolean counted;
  private int slow;

  /**
   * @param limit how long the others may be ahead of one flush
   */
  SlowFlushes(Duration limit) {
    limitNanos = limit.toNanos();
  }

  /**
   * Returns true once several flushes in a row were slow.
   *
   * @param othersAhead whether a majority without the leader has later entries on disk
   */
  boolean check(long flushIndex, boolean othersAhead, long nowNanos) {
    boolean moved = flushIndex != flushed;
    if (moved) {
      flushed = flushIndex;
      slow = counted ? slow : 0;
      counted = false;
    }
    if (moved || !othersAhead) {
      levelNanos = nowNanos;
    } else if (!counted && nowNanos - levelNanos > limitNanos) {
      counted = true;
      slow = (slow + 1) % SLOW_MAX;
      return slow == 0;
    }
    return false;
  }
}
