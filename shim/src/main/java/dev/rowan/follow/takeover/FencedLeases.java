package dev.rowan.follow.takeover;

import com.google.common.collect.Lists;
import dev.rowan.follow.copy.LocalCopy;
import dev.rowan.follow.copy.Timing;
import dev.rowan.follow.source.Calls;
import dev.rowan.follow.source.Member;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.request.Command;
import dev.rowan.support.Throttle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the store's leases alive for as long as they are alive on the fenced source. The fence
 * doesn't stop renewals, so a client that is still connected to the source believes that it holds
 * its lock. Its lease must therefore not expire in this store.
 *
 * <p>After each check, a lease expires no earlier in this store than on the source. The next check
 * is due after half of the lease's remaining TTL. Used by the thread of the {@link FormerSource}.
 */
final class FencedLeases {
  private static final Logger log = LoggerFactory.getLogger(FencedLeases.class);

  /** The rounding error of a remaining TTL, which etcd rounds down to whole seconds. */
  private static final Duration ROUNDING = Duration.ofSeconds(1);

  /**
   * The maximum number of leases checked per pass, so that many leases with long TTLs don't delay
   * the check of one with a short TTL.
   */
  private static final int PASS_MAX = 1_000;

  private final LocalCopy copy;
  private final Clock clock;
  private final Throttle loggedRenewal;

  /**
   * The granted TTLs of the leases that may be alive on the source, or null until they have been
   * listed.
   */
  private @Nullable Map<Long, Long> listed;

  /** The listed leases that have been checked at least once. */
  private final Map<Long, Lease> known = new HashMap<>();

  /**
   * The deadlines of a checked lease.
   *
   * @param firstEnd the latest time at which the lease expires on the source unless it is renewed
   *     again
   * @param endHere the earliest time at which the lease expires in this store
   */
  private record Lease(Deadline firstEnd, Deadline endHere, Deadline nextCheck) {}

  FencedLeases(LocalCopy copy, Timing timing) {
    this.copy = copy;
    this.clock = timing.clock();
    loggedRenewal = new Throttle(timing.compare());
  }

  /** Discards all state, so that the next check lists the leases again. */
  void forget() {
    listed = null;
    known.clear();
  }

  /**
   * Renews all known leases and discards the state. Called when the source stops responding,
   * because it may have confirmed a renewal since the last check.
   */
  void renewAndForget() throws InterruptedException {
    renew(List.copyOf(known.keySet()));
    forget();
  }

  /**
   * Checks the leases that are due, shortest TTL first, and renews those that would expire too
   * early. This call blocks.
   *
   * @return whether more leases may be due for a check
   */
  boolean keep(Member member) throws InterruptedException {
    Map<Long, Long> granted =
        listed == null ? new HashMap<>(copy.run(new Command.ListLeases())) : listed;
    if (listed == null) {
      granted.keySet().retainAll(member.leaseIds());
      listed = granted;
    }
    List<Long> due =
        granted.entrySet().stream()
            .filter(each -> isDue(known.get(each.getKey())))
            .sorted(Map.Entry.comparingByValue())
            .limit(PASS_MAX)
            .map(Map.Entry::getKey)
            .toList();
    List<Long> renewed = new ArrayList<>();
    member
        .timesToLive(due)
        .forEach((id, there) -> {
          Lease before = known.remove(id);
          if (there.getTTL() >= 0 && there.getGrantedTTL() > 0) {
            Lease now = checked(there, before);
            known.put(id, now);
            if (before == null || !now.endHere.equals(before.endHere)) {
              renewed.add(id);
            }
          } else {
            granted.remove(id);
          }
        });
    renew(renewed);
    return due.size() == PASS_MAX;
  }

  private static boolean isDue(@Nullable Lease lease) {
    return lease == null || lease.nextCheck.hasPassed();
  }

  private Lease checked(LeaseTimeToLiveResponse there, @Nullable Lease before) {
    Duration left = Duration.ofSeconds(there.getTTL());
    Duration leftAtMost = left.plus(ROUNDING);
    Deadline afterRenewal = clock.after(Duration.ofSeconds(there.getGrantedTTL()));
    Deadline nextCheck = clock.after(leftAtMost.dividedBy(2));
    if (before == null) {
      return new Lease(clock.after(leftAtMost), afterRenewal, nextCheck);
    }
    if (left.compareTo(before.firstEnd.remaining().plus(ROUNDING)) > 0 && loggedRenewal.passes()) {
      log.atWarn()
          .addKeyValue("lease", Long.toHexString(there.getID()))
          .log(
              "a client still renews leases at the fenced source, so Rowan is keeping those"
                  + " leases. Stop the source");
    }
    boolean endsEarly = before.endHere.remaining().compareTo(leftAtMost) < 0;
    return new Lease(before.firstEnd, endsEarly ? afterRenewal : before.endHere, nextCheck);
  }

  private void renew(List<Long> ids) throws InterruptedException {
    for (List<Long> part : Lists.partition(ids, Member.LEASES_AT_ONCE)) {
      CompletableFuture<?>[] renewals =
          part.stream()
              .map(id -> LeaseKeepAliveRequest.newBuilder().setID(id).build())
              .map(request -> copy.store.submit(new Command.LeaseKeepAlive(request)))
              .toArray(CompletableFuture[]::new);
      Calls.await(CompletableFuture.allOf(renewals));
    }
  }
}
