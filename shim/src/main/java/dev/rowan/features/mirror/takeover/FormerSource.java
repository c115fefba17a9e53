package dev.rowan.features.mirror.takeover;

import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceLostException;
import dev.rowan.features.mirror.takeover.SourceFingerprint.Identity;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.support.Throttle;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Guards against a source that is still running after the switch. {@link #step} runs on the thread
 * {@code rowan-follow-former}.
 *
 * <p>The source is fenced again if its fence has been removed, for example by a maintenance job
 * that disarms alarms after a defragmentation. {@link FencedLeases} handles lease renewals, which
 * the fence doesn't stop. A new cluster at the same address is left alone; see {@link
 * SourceFingerprint}.
 */
public final class FormerSource {
  private static final Logger log = LoggerFactory.getLogger(FormerSource.class);

  /**
   * How long the source must be unresponsive before it is checked less often. The value is a
   * multiple of {@link MirrorTiming#compare}, and amounts to ten minutes in production.
   */
  private static final int UNREACHABLE_INTERVALS = 60;

  private final LocalCopy copy;
  private final Source source;
  private final MirrorTiming timing;
  private final Throttle changeLogThrottle;
  private final FencedLeases leases;
  private long takeovers;
  private long lastResponseNanos;

  /** Whether the last check reached the source and found it fenced. */
  private boolean wasFenced;

  private volatile boolean changed;

  public FormerSource(LocalCopy copy, Source source, MirrorTiming timing) {
    this.copy = copy;
    this.source = source;
    this.timing = timing;
    changeLogThrottle = new Throttle(timing.compare());
    leases = new FencedLeases(copy, timing);
    lastResponseNanos = timing.clock().nanoTime();
  }

  /**
   * Returns whether the last check found that the source was writable or had accepted writes after
   * the switch. May be called from any thread.
   */
  public boolean hasChanged() {
    return changed;
  }

  public Duration step() throws InterruptedException {
    Ownership ownership = copy.ownership();
    if (!MirrorRows.owns(ownership) || takeovers != ownership.getTakeovers()) {
      takeovers = ownership.getTakeovers();
      lastResponseNanos = timing.clock().nanoTime();
      leases.forget();
      changed = false;
    }
    var fingerprint = new SourceFingerprint(copy, ownership);
    if (!MirrorRows.owns(ownership) || fingerprint.isReplaced()) {
      changed = false;
      return timing.compare();
    }
    fingerprint.deleteOthers();
    SourceClient member = null;
    try {
      member = source.candidate(ownership, timing.answerMax());
      guard(member, fingerprint);
      boolean more = wasFenced && ownership.getFence() != 0 && leases.keepAlive(member);
      lastResponseNanos = timing.clock().nanoTime();
      return more ? Duration.ZERO : timing.poll();
    } catch (StatusRuntimeException | SourceLostException e) {
      // This failure is expected: either the source has been shut down as intended, or only another
      // instance can reach it.
      log.atDebug().setCause(e).log("the former source doesn't respond");
      changed = SourceClient.needsLogin(e);
      if (changed && changeLogThrottle.tryAcquire()) {
        log.error(
            "a server at the former source's address requires a login, so its fence cannot be checked. If it is the former source, stop it; otherwise remove --follow");
      }
      if (member != null) {
        source.failed(member);
      }
      wasFenced = false;
      leases.renewAndForget();
      Duration absence = timing.compare().multipliedBy(UNREACHABLE_INTERVALS);
      return timing.clock().since(lastResponseNanos).compareTo(absence) < 0
          ? timing.poll()
          : timing.compare();
    }
  }

  /**
   * Fences the former source again if necessary, and detects writes to it after the switch. The
   * source is never fenced after a forced switch. That switch may have been a mistake, and a fence
   * would then stop the live cluster.
   */
  private void guard(SourceClient member, SourceFingerprint fingerprint)
      throws InterruptedException {
    Ownership ownership = fingerprint.ownership();
    boolean fences = ownership.getFence() != 0;
    boolean writable = !member.isFenced();
    if (fences && (writable || !fingerprint.isStored())) {
      Identity identity = fingerprint.identify(member);
      if (identity == Identity.OTHER) {
        wasFenced = false;
        return;
      }
      // Fence the member only if it is known to be the former source, because a fence could stop
      // another application's cluster.
      fences = identity == Identity.SOURCE || (identity == Identity.COMPACTED && wasFenced);
    }
    if (writable && fences && BlockingCalls.await(copy.currentOwnership()).equals(ownership)) {
      member.fence(AlarmAction.ACTIVATE, ownership.getFence());
      if (!member.isFenced()) {
        // The fence is lifted and raised again, because etcd 3.5 ignores an existing CORRUPT alarm
        // once a NOSPACE alarm has been raised or disarmed.
        member.fence(AlarmAction.DEACTIVATE, ownership.getFence());
        member.fence(AlarmAction.ACTIVATE, ownership.getFence());
      }
      log.atWarn().addKeyValue("url", member).log("the source's fence was lifted; raised it again");
      writable = !member.isFenced();
    }
    wasFenced = !writable;
    long revision = member.revision();
    changed = writable || revision > ownership.getTakenRevision();
    if (changed && changeLogThrottle.tryAcquire()) {
      log.atError()
          .addKeyValue("url", member)
          .addKeyValue("revision", revision)
          .addKeyValue("takenRevision", ownership.getTakenRevision())
          .log(
              "the source takes writes after the switch, and Rowan does not receive them. Stop the"
                  + " source");
    }
  }
}
