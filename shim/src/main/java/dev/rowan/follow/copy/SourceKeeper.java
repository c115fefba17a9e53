package dev.rowan.follow.copy;

import dev.rowan.follow.source.Calls;
import dev.rowan.follow.source.Member;
import dev.rowan.follow.source.Source;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.SourceMember;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.model.FollowRows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps track of a source that the store follows: its alarms, members, leases and authentication.
 * It also lifts the fences of abandoned switches, and notes when a new copy has caught up. {@link
 * #step} runs on the thread {@code rowan-follow-source}.
 */
public final class SourceKeeper {
  private static final Logger log = LoggerFactory.getLogger(SourceKeeper.class);

  private final LocalCopy copy;
  private final Source source;
  private final Lag lag;
  private final Timing timing;
  private final Loop loop;
  private Deadline nextComparison;

  /** The member that last listed the others. */
  private @Nullable Member listed;

  private volatile List<AlarmMember> foreignAlarms = List.of();

  public SourceKeeper(LocalCopy copy, Source source, Lag lag, Timing timing, Loop loop) {
    this.copy = copy;
    this.source = source;
    this.lag = lag;
    this.timing = timing;
    this.loop = loop;
    nextComparison = timing.clock().after(Duration.ZERO);
  }

  /** Looks at the source's alarms soon. Any thread. */
  public void wake() {
    loop.wake();
  }

  /** The source's alarms at the last look, without the fences of this store. Any thread. */
  public List<AlarmMember> alarms() {
    return FollowRows.follows(copy.ownership()) ? foreignAlarms : List.of();
  }

  /** Whether the source had an alarm CORRUPT that is no fence of this store. Any thread. */
  public boolean isAlarmedByOthers() {
    return hasCorrupt(alarms());
  }

  private static boolean hasCorrupt(List<AlarmMember> alarms) {
    return alarms.stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT);
  }

  public Duration step() throws InterruptedException {
    Ownership ownership = copy.ownership();
    if (!FollowRows.follows(ownership)) {
      foreignAlarms = List.of();
      return timing.compare();
    }
    Member member = source.ready(ownership);
    if (member == null) {
      return timing.retry();
    }
    boolean due = member != listed || nextComparison.hasPassed();
    if (due || ownership.getSourceAuthenticates()) {
      // A client certificate that names a user lets every other call succeed.
      noteAuthentication(copy, ownership, SourceChecks.authenticates(member));
    }
    // The status names the alarms too, and costs the source no write.
    foreignAlarms = member.status().getErrorsCount() > 0 ? disarmAbandoned(member) : List.of();
    if (due) {
      learnMembers(member, ownership);
      listed = member;
      nextComparison = timing.clock().after(timing.compare());
      if (!FollowRows.isOvertaken(ownership)) {
        new SourceLeases(copy, member).copyAll(ownership, false);
      }
    }
    if (ownership.getIncomplete()) {
      catchUp(member, ownership);
    }
    return timing.poll();
  }

  /** Stores whether the source has authentication on, if that has changed. Blocks. */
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
      log.info("the source has authentication off again, and the copy is served");
    }
  }

  /** A proxy lists no members, which doesn't prove that the known ones are gone. */
  private void learnMembers(Member member, Ownership seen) throws InterruptedException {
    List<SourceMember> members = member.members();
    if (!members.isEmpty()
        && !members.equals(seen.getMembersList())
        && copy.update(seen, next -> next.clearMembers().addAllMembers(members))) {
      log.atInfo()
          .addKeyValue("urls", source.urls(copy.ownership()).all())
          .log("the members of the source have changed");
    }
  }

  /**
   * Returns to normal service in two steps. First, writes wait for the copy again. Those that were
   * acknowledged before are all in the revision that the source has afterwards.
   */
  private void catchUp(Member member, Ownership seen) throws InterruptedException {
    if (!FollowRows.isOvertaken(seen)) {
      Calls.await(copy.reach(seen, member.revision()));
      // Grants and revocations have no events.
      new SourceLeases(copy, member).copyAll(seen, false);
      if (copy.update(seen, Ownership.Builder::clearIncomplete)) {
        log.info("the copy has caught up, and serves the reads again");
      }
    } else if (copy.revision() >= seen.getOvertakenAt()
        && lag.time().compareTo(timing.poll()) <= 0) {
      boolean _ = copy.update(seen, Ownership.Builder::clearOvertakenAt);
    }
  }

  /**
   * Disarms the fences that the log lists as abandoned. Such a fence can't lead to a takeover any
   * more, and each has a member id of its own. So a late disarm never lifts a newer fence.
   *
   * @return the alarms that are not of this store
   */
  private List<AlarmMember> disarmAbandoned(Member member) throws InterruptedException {
    List<AlarmMember> alarms = member.alarms();
    Ownership ownership = Calls.await(copy.confirmed());
    List<AlarmMember> foreign = new ArrayList<>();
    for (AlarmMember alarm : alarms) {
      if (FollowRows.isAbandoned(alarm, ownership)) {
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
