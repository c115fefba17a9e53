package dev.rowan.follow.takeover;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import dev.rowan.follow.copy.LocalCopy;
import dev.rowan.follow.copy.Timing;
import dev.rowan.follow.source.Calls;
import dev.rowan.follow.source.Member;
import dev.rowan.follow.source.Source;
import dev.rowan.follow.source.SourceLost;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.model.FollowRows;
import dev.rowan.store.request.Command;
import dev.rowan.support.Throttle;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Guards against a source that still runs after the switch. {@link #step} runs on the thread {@code
 * rowan-follow-former}.
 *
 * <p>The fence is raised again if it was lifted, as a maintenance job does after a defragmentation.
 * The fence doesn't stop renewals, so a forgotten client would believe that it still holds its
 * lock. Therefore a lease doesn't expire here while the source renews it.
 */
public final class FormerSource {
  private static final Logger log = LoggerFactory.getLogger(FormerSource.class);

  /** A lease counts as renewed if it ends this much later. etcd reports whole seconds. */
  private static final Duration RENEWAL_MIN = Duration.ofMillis(1500);

  private final LocalCopy copy;
  private final Source source;
  private final Timing timing;
  private final Throttle loggedChange;
  private final Throttle loggedRenewal;

  /** The leases that are alive at the source; null until they are listed. */
  private @Nullable Map<Long, Expiry> leases;

  private long takeovers;
  private volatile boolean changed;

  /** When a lease ends at the source, and when it is looked at again. */
  private record Expiry(long nanos, long dueNanos) {}

  public FormerSource(LocalCopy copy, Source source, Timing timing) {
    this.copy = copy;
    this.source = source;
    this.timing = timing;
    loggedChange = new Throttle(timing.compare());
    loggedRenewal = new Throttle(timing.compare());
  }

  /** Whether the source was writable, or had later writes, at the last look. Any thread. */
  public boolean hasChanged() {
    return changed;
  }

  public Duration step() throws InterruptedException {
    Ownership ownership = copy.ownership();
    if (!FollowRows.owns(ownership) || takeovers != ownership.getTakeovers()) {
      takeovers = ownership.getTakeovers();
      leases = null;
      changed = false;
    }
    if (!FollowRows.owns(ownership)) {
      return timing.compare();
    }
    Member member = null;
    try {
      member = source.candidate(ownership, timing.answerMax());
      guard(member, ownership);
      return timing.poll();
    } catch (StatusRuntimeException | SourceLost e) {
      // It is stopped, as it should be, or another instance reaches it.
      log.atDebug().setCause(e).log("the former source doesn't answer");
      changed = false;
      leases = null;
      if (member == null) {
        return timing.compare();
      }
      source.failed(member);
      return timing.poll();
    }
  }

  /** A forced switch has no fence. If it was a mistake, a fence would stop the live cluster. */
  private void guard(Member member, Ownership ownership) throws InterruptedException {
    boolean fences = ownership.getFence() != 0;
    boolean writable = !member.isFenced();
    if (writable && fences && Calls.await(copy.confirmed()).equals(ownership)) {
      member.fence(AlarmAction.ACTIVATE, ownership.getFence());
      if (!member.isFenced()) {
        // etcd 3.5 ignores a listed alarm CORRUPT after an alarm NOSPACE was raised or disarmed.
        member.fence(AlarmAction.DEACTIVATE, ownership.getFence());
        member.fence(AlarmAction.ACTIVATE, ownership.getFence());
      }
      log.atWarn().addKeyValue("url", member).log("the source's fence was lifted; raised it again");
      writable = !member.isFenced();
    }
    long revision = member.revision();
    changed = writable || revision > ownership.getTakenRevision();
    if (changed && loggedChange.passes()) {
      log.atError()
          .addKeyValue("url", member)
          .addKeyValue("revision", revision)
          .addKeyValue("takenRevision", ownership.getTakenRevision())
          .log("the source takes writes after the switch, which Rowan doesn't get. Stop it");
    }
    if (fences) {
      keepLeases(member);
    }
  }

  /** Looks at each lease when half of its remaining time has passed. */
  private void keepLeases(Member member) throws InterruptedException {
    Map<Long, Expiry> known = leases == null ? new HashMap<>() : leases;
    long now = timing.clock().nanoTime();
    Collection<Long> due =
        leases == null
            ? member.leaseIds()
            : List.copyOf(Maps.filterValues(known, expiry -> now - expiry.dueNanos >= 0).keySet());
    List<Long> renewed = new ArrayList<>();
    member
        .timesToLive(due)
        .forEach((id, lease) -> {
          Expiry before = known.remove(id);
          long leftNanos = TimeUnit.SECONDS.toNanos(lease.getTTL());
          if (lease.getTTL() > 0 || (lease.getTTL() == 0 && lease.getGrantedTTL() > 0)) {
            known.put(id, new Expiry(now + leftNanos, now + leftNanos / 2));
          }
          if (lease.getTTL() > 0
              && (before == null || now + leftNanos - before.nanos > RENEWAL_MIN.toNanos())) {
            renewed.add(id);
          }
        });
    if (leases != null && !renewed.isEmpty() && loggedRenewal.passes()) {
      log.atWarn()
          .addKeyValue("lease", Long.toHexString(renewed.getFirst()))
          .log(
              "a client still renews leases at the fenced source, so they are kept. Stop the source");
    }
    leases = known;
    renew(renewed);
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
