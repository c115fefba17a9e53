package dev.rowan.features.mirror.copy;

import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.SourceMember;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.model.MirrorRows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the source's alarms, members, leases and authentication while the store follows it. This
 * class also lifts the fences of abandoned switches, and records when the mirror has caught up
 * after a bypass. {@link #step} runs on the thread {@code rowan-follow-source}.
 */
public final class SourceMonitor {
  private static final Logger log = LoggerFactory.getLogger(SourceMonitor.class);

  private final LocalCopy copy;
  private final Source source;
  private final Lag lag;
  private final MirrorTiming timing;
  private final Loop loop;
  private Deadline nextComparison;

  /** The member from which the member list was last fetched. */
  private @Nullable SourceClient memberListSource;

  private volatile List<AlarmMember> foreignAlarms = List.of();

  public SourceMonitor(LocalCopy copy, Source source, Lag lag, MirrorTiming timing, Loop loop) {
    this.copy = copy;
    this.source = source;
    this.lag = lag;
    this.timing = timing;
    this.loop = loop;
    nextComparison = timing.clock().after(Duration.ZERO);
  }

  /** Requests a prompt check of the source's alarms. May be called from any thread. */
  public void wake() {
    loop.wake();
  }

  /**
   * Returns the source's alarms as of the last check, excluding those that this store raised to
   * fence it. May be called from any thread.
   */
  public List<AlarmMember> alarms() {
    return MirrorRows.follows(copy.ownership()) ? foreignAlarms : List.of();
  }

  /**
   * Returns whether the last check found a CORRUPT alarm on the source that this store didn't
   * raise. May be called from any thread.
   */
  public boolean hasForeignCorruptAlarm() {
    return hasCorrupt(alarms());
  }

  private static boolean hasCorrupt(List<AlarmMember> alarms) {
    return alarms.stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT);
  }

  public Duration step() throws InterruptedException {
    Ownership ownership = copy.ownership();
    if (!MirrorRows.follows(ownership)) {
      foreignAlarms = List.of();
      return timing.compare();
    }
    SourceClient member = source.ready(ownership);
    if (member == null) {
      return timing.retry();
    }
    boolean due = member != memberListSource || nextComparison.hasPassed();
    if (due || ownership.getSourceAuthenticates()) {
      // Ask the source explicitly whether authentication is on. Other calls wouldn't reveal it,
      // because they succeed if the client certificate identifies a user.
      noteAuthentication(copy, ownership, SourceChecks.authenticates(member));
    }
    // List the alarms only if the status reports an error, because listing them causes a write on
    // the source.
    foreignAlarms = member.status().getErrorsCount() > 0 ? disarmAbandoned(member) : List.of();
    if (due) {
      learnMembers(member, ownership);
      memberListSource = member;
      nextComparison = timing.clock().after(timing.compare());
      if (!MirrorRows.needsRecopy(ownership)) {
        new SourceLeases(copy, member).copyAll(ownership, false);
      }
    }
    if (ownership.getIncomplete()) {
      catchUp(member, ownership);
    }
    return timing.poll();
  }

  /**
   * Records whether the source has authentication enabled, if that has changed. Blocks until the
   * change is committed.
   */
  static void noteAuthentication(LocalCopy copy, Ownership seen, boolean on)
      throws InterruptedException {
    if (seen.getSourceAuthenticates() == on
        || !copy.update(seen, next -> next.setSourceAuthenticates(on))) {
      return;
    }
    if (on) {
      log.error(
          "the source has authentication on, so the copy is not served. Point the clients at the"
              + " source, or run etcdctl auth disable there");
    } else {
      log.info("authentication is disabled on the source again; the mirror has resumed serving");
    }
  }

  /**
   * Updates the stored list of the source's members. An empty list is ignored, because a proxy
   * reports no members even though the known ones may still exist.
   */
  private void learnMembers(SourceClient member, Ownership seen) throws InterruptedException {
    List<SourceMember> members = member.members();
    if (!members.isEmpty()
        && !members.equals(seen.getMembersList())
        && copy.update(seen, next -> next.clearMembers().addAllMembers(members))) {
      log.atInfo()
          .addKeyValue("urls", source.urls(copy.ownership()).all())
          .log("updated the list of the source's members");
    }
  }

  /**
   * Returns the mirror to normal service after a bypass, in two steps. First, responses to relayed
   * writes are again delayed until the mirror has the result. Then the mirror catches up with the
   * source's current revision, which includes all writes acknowledged before the first step.
   */
  private void catchUp(SourceClient member, Ownership seen) throws InterruptedException {
    if (!MirrorRows.isBypassed(seen)) {
      BlockingCalls.await(copy.awaitRevision(seen, member.revision()));
      // Leases are copied separately because grants and revocations produce no watch events.
      new SourceLeases(copy, member).copyAll(seen, false);
      if (copy.update(seen, Ownership.Builder::clearIncomplete)) {
        log.info("the mirror has caught up and is serving reads again");
      }
    } else if (copy.revision() >= seen.getOvertakenAt() && lag.isWithin(timing.poll())) {
      boolean _ = copy.update(seen, next -> next.clearOvertakenAt().clearDelayed());
    }
  }

  /**
   * Lifts the fences of abandoned switches from the source. The log records these switches as
   * abandoned, so they can never complete. Each fence is a CORRUPT alarm with a unique value in its
   * member ID field, so a delayed request to lift one fence never lifts a newer one.
   *
   * @return the alarms that this store didn't raise
   */
  private List<AlarmMember> disarmAbandoned(SourceClient member) throws InterruptedException {
    List<AlarmMember> alarms = member.alarms();
    Ownership ownership = BlockingCalls.await(copy.currentOwnership());
    List<AlarmMember> foreign = new ArrayList<>();
    for (AlarmMember alarm : alarms) {
      if (MirrorRows.isAbandoned(alarm, ownership)) {
        member.fence(AlarmAction.DEACTIVATE, alarm.getMemberID());
        log.info("lifted the fence of an abandoned switch");
      } else if (ownership.getFence() == 0 || alarm.getMemberID() != ownership.getFence()) {
        foreign.add(alarm);
      }
    }
    if (hasCorrupt(foreign) && !hasCorrupt(foreignAlarms)) {
      log.error("the source has an alarm CORRUPT that this store did not raise; requests fail");
    }
    return List.copyOf(foreign);
  }
}
