package dev.rowan.follow.takeover;

import dev.rowan.follow.source.Member;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.store.host.Clock;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The remaining times of all leases at the source, from one pass over them.
 *
 * @param term of the source's leader. A new leader gives each lease its whole time
 */
record LeaseTimes(
    Map<Long, LeaseTimeToLiveResponse> leases, long term, long beganNanos, long endedNanos) {
  /** A client renews a lease after this part of its time. */
  private static final int RENEWAL_PART = 3;

  /** Blocks. */
  static LeaseTimes of(Member member, Clock clock) throws InterruptedException {
    long began = clock.nanoTime();
    var leases = member.timesToLive(member.leaseIds());
    long ended = clock.nanoTime();
    return new LeaseTimes(leases, member.status().getRaftTerm(), began, ended);
  }

  /** The seconds that a lease has left, rounded down; negative if it has ended. */
  private long secondsLeft(long id) {
    LeaseTimeToLiveResponse lease = leases.get(id);
    return lease == null ? -1 : lease.getTTL();
  }

  /** The leases that have more time left than they could have without a renewal. */
  Set<Long> renewedSince(LeaseTimes before) {
    double passedSeconds = (beganNanos - before.endedNanos) / 1e9;
    return before.leases.keySet().stream()
        .filter(id -> secondsLeft(id) > Math.max(0, before.secondsLeft(id) + 1 - passedSeconds))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Whether a lease may have expired since an earlier pass. */
  boolean mayHaveExpired(long id, LeaseTimes before) {
    double passedSeconds = (endedNanos - before.beganNanos) / 1e9;
    return secondsLeft(id) <= 0 && before.secondsLeft(id) <= passedSeconds;
  }

  /** The leases whose holders need not have renewed them since an earlier pass. */
  List<LeaseTimeToLiveResponse> notYetDue(LeaseTimes before) {
    Set<Long> renewed = renewedSince(before);
    return leases.values().stream()
        .filter(
            lease -> before.leases.containsKey(lease.getID()) && !renewed.contains(lease.getID()))
        .filter(
            lease -> lease.getGrantedTTL() - lease.getTTL() <= lease.getGrantedTTL() / RENEWAL_PART)
        .toList();
  }
}
