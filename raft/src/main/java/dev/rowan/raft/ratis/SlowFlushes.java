package dev.rowan.raft.ratis;

import java.time.Duration;

/**
 * Detects that the leader's disk is much slower than those of the other members. Such a disk delays
 * every write, even though it never stalls completely. Used by a single thread.
 */
final class SlowFlushes {
  /**
   * The number of consecutive slow flushes after which the disk is considered slow. A single slow
   * flush may have been caused by a checkpoint or a snapshot.
   */
  private static final int SLOW_MAX = 3;

  private final long limitNanos;
  private long flushed = -1;

  /**
   * The last time that the leader either completed a flush or was not lagging behind the other
   * members.
   */
  private long caughtUpNanos;

  private boolean counted;
  private int slow;

  /**
   * @param limit how long the other members may be ahead before a flush is considered slow
   */
  SlowFlushes(Duration limit) {
    limitNanos = limit.toNanos();
  }

  /**
   * Returns true once several consecutive flushes have been slow.
   *
   * @param othersAhead whether a majority that excludes the leader has later entries on disk
   */
  boolean check(long flushIndex, boolean othersAhead, long nowNanos) {
    boolean moved = flushIndex != flushed;
    if (moved) {
      flushed = flushIndex;
      slow = counted ? slow : 0;
      counted = false;
    }
    if (moved || !othersAhead) {
      caughtUpNanos = nowNanos;
    } else if (!counted && nowNanos - caughtUpNanos > limitNanos) {
      counted = true;
      slow = (slow + 1) % SLOW_MAX;
      return slow == 0;
    }
    return false;
  }
}
