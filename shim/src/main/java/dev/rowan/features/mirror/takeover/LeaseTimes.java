package dev.rowan.features.mirror.takeover;

import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.store.host.Clock;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The remaining TTLs of all leases on the source, collected in one pass.
 *
 * @param term the Raft term of the source's leader. A new leader resets every lease to its full TTL
 */
record LeaseTimes(
    Map<Long, LeaseTimeToLiveResponse> leases, long term, long startNanos, long endNanos) {
  /** How many times a client renews a lease within one TTL. */
  private static final int RENEWAL_DIVISOR = 3;

  /** Fetches the TTLs from a member. This call blocks. */
  static LeaseTimes of(SourceClient member, Clock clock) throws InterruptedException {
    long began = clock.nanoTime();
    var leases = member.timesToLive(member.leaseIds());
    long ended = clock.nanoTime();
    return new LeaseTimes(leases, member.status().getRaftTerm(), began, ended);
  }

  /**
   * Returns the remaining TTL of a lease in seconds, rounded down, or a negative number if the
   * lease no longer exists.
   */
  private long secondsLeft(long id) {
    LeaseTimeToLiveResponse lease = leases.get(id);
    return lease == null ? -1 : lease.getTTL();
  }

  /**
   * Returns the leases that were renewed since an earlier reading, judging by their remaining TTLs.
   */
  Set<Long> renewedSince(LeaseTimes before) {
    double passedSeconds = (startNanos - before.endNanos) / 1e9;
    return before.leases.keySet().stream()
        .filter(id -> secondsLeft(id) > Math.max(0, before.secondsLeft(id) + 1 - passedSeconds))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns whether a lease may have expired since an earlier reading of the TTLs. */
  boolean mayHaveExpired(long id, LeaseTimes before) {
    double passedSeconds = (endNanos - before.startNanos) / 1e9;
    return secondsLeft(id) <= 0 && before.secondsLeft(id) <= passedSeconds;
  }

  /**
   * Returns the leases that haven't been renewed since an earlier reading of the TTLs, but aren't
   * due for a renewal yet either.
   */
  List<LeaseTimeToLiveResponse> notYetDue(LeaseTimes before) {
    Set<Long> renewed = renewedSince(before);
    return leases.values().stream()
        .filter(
            lease -> before.leases.containsKey(lease.getID()) && !renewed.contains(lease.getID()))
        .filter(lease ->
            lease.getGrantedTTL() - lease.getTTL() <= lease.getGrantedTTL() / RENEWAL_DIVISOR)
        .toList();
  }
}
