package dev.rowan.store.log;

import dev.rowan.dialects.CommitLog;
import dev.rowan.store.lease.Lessor;

/**
 * Compensates leases for the time in which clients couldn't renew them (L-8). Runs on the
 * sequencer's thread.
 *
 * <pre>
 * time     0 s              40                 42
 * work     starts, hangs    fails              an append succeeds
 * leases                    extended by 40 s   extended by 2 s
 * </pre>
 */
final class LeaseGrace {
  private final Lessor leases;

  /** The point in time up to which leases have been extended. */
  private long extendedUntilNanos;

  /** The term in which leases were last reset to their full TTL. */
  private long term;

  LeaseGrace(Lessor leases, long term, long nowNanos) {
    this.leases = leases;
    this.term = term;
    extendedUntilNanos = nowNanos;
  }

  /** Extends leases by an outage so far, without counting any of it twice. */
  void extend(long sinceNanos, long nowNanos) {
    leases.extendAll(Math.min(nowNanos - sinceNanos, nowNanos - extendedUntilNanos));
    extendedUntilNanos = nowNanos;
  }

  /**
   * Resets every lease to its full TTL in a leader's first batch, as etcd does, because only the
   * former leader knew of the renewals. For the same reason, no lease has expired on a follower.
   *
   * @param current the log's {@link CommitLog#leaderTerm}
   */
  void enterTerm(long current) {
    if (current != term || current == CommitLog.NOT_LEADING) {
      term = current;
      leases.renewAll();
    }
  }
}
