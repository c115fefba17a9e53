package dev.rowan.features.mirror.takeover;

import com.google.common.collect.Lists;
import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.SourceClient;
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
 * doesn't stop renewals, so a client that is still connected to the source believes that it still
 * holds a lease-based lock. The lease must therefore not expire in this store.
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
  private final Throttle renewalLogThrottle;

  /**
   * The granted TTLs of the leases that may be alive on the source, or null until they have been
   * listed.
   */
  private @Nullable Map<Long, Long> listed;

  /** The source's leases that have been checked at least once. */
  private final Map<Long, Lease> known = new HashMap<>();

  /**
   * The deadlines of a checked lease.
   *
   * @param unrenewedExpiry the latest time at which the lease expires on the source unless it is
   *     renewed again
   * @param localExpiry the earliest time at which the lease expires in this store
   */
  private record Lease(Deadline unrenewedExpiry, Deadline localExpiry, Deadline nextCheck) {}

  FencedLeases(LocalCopy copy, MirrorTiming timing) {
    this.copy = copy;
    this.clock = timing.clock();
    renewalLogThrottle = new Throttle(timing.compare());
  }

  /** Discards all state, so that the next check lists the leases again. */
  void forget() {
    listed = null;
    known.clear();
  }

  /**
   * Renews all known leases in this store, and then stops tracking them. Called when the source
   * stops responding, because a client may have renewed a lease there since the last check.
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
  boolean keepAlive(SourceClient member) throws InterruptedException {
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
        .forEach((id, remote) -> {
          Lease before = known.remove(id);
          if (remote.getTTL() >= 0 && remote.getGrantedTTL() > 0) {
            Lease now = checked(remote, before);
            known.put(id, now);
            if (before == null || !now.localExpiry.equals(before.localExpiry)) {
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

  private Lease checked(LeaseTimeToLiveResponse remote, @Nullable Lease before) {
    Duration left = Duration.ofSeconds(remote.getTTL());
    Duration leftAtMost = left.plus(ROUNDING);
    Deadline afterRenewal = clock.after(Duration.ofSeconds(remote.getGrantedTTL()));
    Deadline nextCheck = clock.after(leftAtMost.dividedBy(2));
    if (before == null) {
      return new Lease(clock.after(leftAtMost), afterRenewal, nextCheck);
    }
    if (left.compareTo(before.unrenewedExpiry.remaining().plus(ROUNDING)) > 0
        && renewalLogThrottle.tryAcquire()) {
      log.atWarn()
          .addKeyValue("lease", Long.toHexString(remote.getID()))
          .log(
              "a client still renews leases at the fenced source, so Rowan is keeping those"
                  + " leases. Stop the source");
    }
    boolean endsEarly = before.localExpiry.remaining().compareTo(leftAtMost) < 0;
    return new Lease(
        before.unrenewedExpiry, endsEarly ? afterRenewal : before.localExpiry, nextCheck);
  }

  private void renew(List<Long> ids) throws InterruptedException {
    for (List<Long> part : Lists.partition(ids, SourceClient.LEASE_BATCH_SIZE)) {
      CompletableFuture<?>[] renewals =
          part.stream()
              .map(id -> LeaseKeepAliveRequest.newBuilder().setID(id).build())
              .map(request -> copy.store.submit(new Command.LeaseKeepAlive(request)))
              .toArray(CompletableFuture[]::new);
      BlockingCalls.await(CompletableFuture.allOf(renewals));
    }
  }
}
