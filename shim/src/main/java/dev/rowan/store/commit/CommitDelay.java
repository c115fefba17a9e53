package dev.rowan.store.commit;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Delays a batch until the clients that were just answered have sent their next requests.
 * PostgreSQL has commit_delay for this; here the delay follows from measurement. Runs on the
 * sequencer's thread.
 *
 * <pre>
 * 64 clients, one request each at a time; an append costs 3 ms, however much is in it
 * without   32 are appended while 32 wait, then the others: two halves that take turns for ever
 * with      the 32 that wait give those that were answered the time to come back: 64 an append
 * </pre>
 *
 * <p>There is no delay if no command queued during the last append, as with few clients, or if the
 * last delay brought nothing.
 */
final class CommitDelay {
  /**
   * The longest delay. An append that takes more than twice as long isn't followed by a longer one.
   */
  private static final Duration MAX = Duration.ofMillis(4);

  private static final long STEP_NANOS = 100_000;

  /** The part of the answered clients for which a batch waits. */
  private static final double SHARE = 0.9;

  /** Batches that are appended without a delay after a delay brought nothing. */
  private static final int AFTER_VAIN = 32;

  private final Backlog backlog;
  private int wanted;
  private long atMostNanos;
  private int atOnce;

  CommitDelay(Backlog backlog) {
    this.backlog = backlog;
  }

  /**
   * Notes a batch once its commands are answered.
   *
   * @param nanos duration of the commit
   */
  void committed(int commands, long nanos) {
    int waiting = backlog.size();
    atOnce = Math.max(0, atOnce - 1);
    wanted = waiting == 0 || atOnce > 0 ? 0 : waiting - 1 + (int) (commands * SHARE);
    atMostNanos = Math.min(MAX.toNanos(), nanos / 2);
  }

  /** The number of commands that should be queued behind the first one; 0 for any. */
  int wanted() {
    return wanted;
  }

  /**
   * Waits for more commands after the first one is taken, at most half as long as the last batch
   * took.
   */
  void await() {
    if (wanted == 0) {
      return;
    }
    long end = System.nanoTime() + atMostNanos;
    while (backlog.size() < wanted && System.nanoTime() - end < 0) {
      LockSupport.parkNanos(this, STEP_NANOS);
    }
    if (backlog.size() < wanted / 2) {
      atOnce = AFTER_VAIN;
    }
  }
}
