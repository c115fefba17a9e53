package dev.rowan.store.commit;

import dev.rowan.store.lease.Lessor;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Gives leases more time for outages. While nothing can be committed, no lease can be renewed, so
 * the holder isn't to blame (L-8). Runs on the sequencer's thread, except {@link #headRequested}
 * and {@link #headReceived}.
 *
 * <p>An outage begins with the work during which the log failed or didn't answer. It lasts until an
 * append succeeds. An instance that writes nothing notices an outage when the log doesn't answer
 * its questions for the head.
 *
 * <pre>
 * time 0 s    10               40       41         42
 * work begins; hangs           fails    the next   an append succeeds
 * leases                       get 40 s more       and the time since then
 * </pre>
 */
final class LeaseGrace {
  /** Work that takes longer delays renewals, even if it succeeds. */
  static final Duration STALLED = Duration.ofSeconds(1);

  private final Lessor leases;
  private final LongSupplier nanoTime;

  /** When the current work began. */
  private long workNanos;

  /** Start of the outage; 0 if there is none. */
  private long outageNanos;

  /** When the log was asked for its head without an answer so far; 0 if it has answered. */
  private volatile long silentSinceNanos;

  /** The time up to which leases were extended. */
  private long extendedUntilNanos;

  LeaseGrace(Lessor leases, LongSupplier nanoTime) {
    this.leases = leases;
    this.nanoTime = nanoTime;
    workNanos = nanoTime.getAsLong();
    extendedUntilNanos = workNanos;
  }

  /** The sequencer begins to work. */
  void workBegins() {
    workNanos = nanoTime.getAsLong();
  }

  void workEnds() {
    noticeLongWork(nanoTime.getAsLong());
  }

  /**
   * Whether an outage lasts until an append succeeds. The log's silence alone ends with its next
   * answer.
   */
  boolean inOutage() {
    return outageNanos != 0;
  }

  /** An append failed. */
  void failed() {
    beginOutage(workNanos);
  }

  /** An append succeeded. */
  void committed() {
    extendLeases();
    outageNanos = 0;
    headReceived();
    workNanos = nanoTime.getAsLong();
  }

  /**
   * Another instance appends, so this one can't see the end of an outage. It must not extend leases
   * by one when it appends again: by then, the first step is to give each lease its whole time.
   */
  void notAppending() {
    outageNanos = 0;
  }

  /** The log is asked for its head. {@link #headReceived} follows when it answers. */
  void headRequested() {
    if (silentSinceNanos == 0) {
      silentSinceNanos = nanoTime.getAsLong();
    }
  }

  /** The log has answered or sent a notification. */
  void headReceived() {
    silentSinceNanos = 0;
  }

  /**
   * Extends leases by the outage until now. Runs before each decision on which leases have expired.
   *
   * <pre>
   * an outage    a question for the head has
   * lasts        had no answer for over 1 s     leases are extended by the time since
   * no           no                             (not extended)
   * no           yes                            that question
   * yes          yes or no                      the start of the outage
   * </pre>
   *
   * <p>Time by which leases were extended before doesn't count again.
   */
  void extendLeases() {
    long now = nanoTime.getAsLong();
    noticeLongWork(now);
    long silent = silentSinceNanos;
    boolean silence = silent != 0 && now - silent > STALLED.toNanos();
    long since = outageNanos == 0 && silence ? silent : outageNanos;
    if (since != 0) {
      leases.extendAll(now - later(since, extendedUntilNanos));
      extendedUntilNanos = now;
    }
  }

  private void noticeLongWork(long now) {
    if (now - workNanos > STALLED.toNanos()) {
      beginOutage(workNanos);
    }
  }

  private static long later(long oneNanos, long otherNanos) {
    return otherNanos - oneNanos > 0 ? otherNanos : oneNanos;
  }

  private void beginOutage(long nanos) {
    if (outageNanos == 0 || nanos - outageNanos < 0) {
      outageNanos = nanos;
    }
  }
}
