package dev.rowan.store.commit;

import dev.rowan.store.lease.Lessor;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Extends leases by the duration of outages, because clients can't renew leases while nothing can
 * be committed (L-8). Runs on the sequencer's thread, except for {@link #headRequested} and {@link
 * #headReceived}.
 *
 * <p>If the log fails or hangs during a round of work, the outage is measured from the start of
 * that round. It lasts until an append succeeds. An instance that doesn't write detects an outage
 * when its queries for the head go unanswered.
 *
 * <pre>
 * time     0 s              40                 42
 * work     starts, hangs    fails              an append succeeds
 * leases                    extended by 40 s   extended by the time since then
 * </pre>
 */
final class LeaseGrace {
  /**
   * A round of work that takes longer than this counts as an outage even if it succeeds, because it
   * delays lease renewals.
   */
  static final Duration STALLED = Duration.ofSeconds(1);

  private final Lessor leases;
  private final LongSupplier nanoTime;

  /** When the current round of work started. */
  private long workStartNanos;

  /** When the current outage started, or 0 if there is none. */
  private long outageStartNanos;

  /** When the oldest unanswered query for the head was sent, or 0 if the log has responded. */
  private volatile long unresponsiveSinceNanos;

  /** The point in time up to which leases have been extended. */
  private long extendedUntilNanos;

  /** The term in which leases were last reset to their full TTL. */
  private long term;

  LeaseGrace(Lessor leases, long term, LongSupplier nanoTime) {
    this.term = term;
    this.leases = leases;
    this.nanoTime = nanoTime;
    workStartNanos = nanoTime.getAsLong();
    extendedUntilNanos = workStartNanos;
  }

  /** Records that the sequencer is starting a round of work. */
  void workBegins() {
    workStartNanos = nanoTime.getAsLong();
  }

  /** Returns when the current round of work started, or when it last appended a batch. */
  long workStartNanos() {
    return workStartNanos;
  }

  void workEnds() {
    noticeLongWork(nanoTime.getAsLong());
  }

  /**
   * Returns whether appends are failing or hanging. Such an outage lasts until an append succeeds.
   * An unanswered query for the head doesn't count as one, because any response from the log
   * resolves it.
   */
  boolean inOutage() {
    return outageStartNanos != 0;
  }

  /** Records that an append failed. */
  void failed() {
    beginOutage(workStartNanos);
  }

  /** Records that an append succeeded. */
  void committed() {
    extendLeases();
    outageStartNanos = 0;
    headReceived();
    workStartNanos = nanoTime.getAsLong();
  }

  /**
   * Forgets the current outage, because another instance has become the writer and this instance
   * won't see the outage end. Leases need no extension, because this instance resets them to their
   * full TTL if it becomes the writer again.
   */
  void notAppending() {
    outageStartNanos = 0;
  }

  /**
   * Records that a query for the head was sent. Call {@link #headReceived} when the log responds.
   */
  void headRequested() {
    if (unresponsiveSinceNanos == 0) {
      unresponsiveSinceNanos = nanoTime.getAsLong();
    }
  }

  /** Records that the log has responded or sent a notification. */
  void headReceived() {
    unresponsiveSinceNanos = 0;
  }

  /**
   * Extends leases by the duration of the outage so far. Runs before every check for expired
   * leases.
   *
   * <pre>
   * outage in    a query for the head has
   * progress     gone unanswered for over 1 s   leases are extended by the time since
   * no           no                             (not extended)
   * no           yes                            that query
   * yes          yes or no                      the start of the outage
   * </pre>
   *
   * <p>A period by which leases have already been extended isn't counted twice.
   */
  void extendLeases() {
    long now = nanoTime.getAsLong();
    noticeLongWork(now);
    long silent = unresponsiveSinceNanos;
    boolean silence = silent != 0 && now - silent > STALLED.toNanos();
    long since = outageStartNanos == 0 && silence ? silent : outageStartNanos;
    if (since != 0) {
      leases.extendAll(now - later(since, extendedUntilNanos));
      extendedUntilNanos = now;
    }
  }

  /**
   * Resets every lease to its full TTL if the term has changed, as etcd does, because renewals may
   * have failed while there was no leader. Runs before any command is applied, so that a new leader
   * never judges a lease by its old deadline.
   */
  void enterTerm(long current) {
    if (current != term) {
      term = current;
      leases.renewAll();
    }
  }

  private void noticeLongWork(long now) {
    if (now - workStartNanos > STALLED.toNanos()) {
      beginOutage(workStartNanos);
    }
  }

  private static long later(long oneNanos, long otherNanos) {
    return otherNanos - oneNanos > 0 ? otherNanos : oneNanos;
  }

  private void beginOutage(long nanos) {
    if (outageStartNanos == 0 || nanos - outageStartNanos < 0) {
      outageStartNanos = nanos;
    }
  }
}
