package dev.rowan.follow;

import com.google.protobuf.ByteString;
import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.model.FollowRows;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does the source's part of a follower's upkeep. While the store follows, it disarms the fences of
 * abandoned switches and compares the leases. After a switch, it checks that the source stays
 * fenced. {@link #step} runs on the thread {@code rowan-follow-source}.
 */
final class SourceKeeper {
  private static final Logger log = LoggerFactory.getLogger(SourceKeeper.class);

  /** The note that the first copy was compared with the source. */
  private static final ByteString VERIFIED = ByteString.copyFromUtf8("verified");

  private final LocalCopy copy;
  private final Source source;
  private final Timing timing;
  private final Loop loop;
  private long compareNanos = System.nanoTime();

  /** A comparison reads the whole source, so each start tries only one. */
  private boolean verifying = true;

  private volatile boolean alarmedByOthers;
  private volatile boolean sourceChanged;

  SourceKeeper(LocalCopy copy, Source source, Timing timing, Loop loop) {
    this.copy = copy;
    this.source = source;
    this.timing = timing;
    this.loop = loop;
  }

  /** Looks at the source's alarms soon. Any thread. */
  void wake() {
    loop.wake();
  }

  /** Whether the source had an alarm CORRUPT that is no fence of this store. Any thread. */
  boolean isAlarmedByOthers() {
    return alarmedByOthers;
  }

  /** Whether the source of the last switch was writable or changed at the last look. Any thread. */
  boolean hasSourceChanged() {
    return sourceChanged;
  }

  Duration step() throws InterruptedException {
    Ownership ownership = copy.ownership();
    sourceChanged = FollowRows.owns(ownership) && hasChanged(ownership);
    if (!FollowRows.follows(ownership)) {
      alarmedByOthers = false;
      return timing.compare();
    }
    Member member = source.ready(ownership);
    if (member == null) {
      return timing.retry();
    }
    // The status names the alarms too, and costs the source no write.
    alarmedByOthers = member.status().getErrorsCount() > 0 && disarmAbandoned(member);
    if (System.nanoTime() - compareNanos >= 0) {
      new SourceLeases(copy, member).copyAll(ownership, false);
      compareNanos = System.nanoTime() + timing.compare().toNanos();
    }
    if (verifying && ownership.getTakeovers() == 0) {
      verify(member);
    }
    return timing.poll();
  }

  /**
   * Disarms the fences that the log lists as abandoned. Such a fence can't lead to a takeover any
   * more, and each has a member id of its own. So a late disarm never lifts a newer fence.
   *
   * @return whether an alarm CORRUPT is not of this store
   */
  private boolean disarmAbandoned(Member member) throws InterruptedException {
    List<AlarmMember> alarms = member.alarms();
    Ownership ownership = LocalCopy.await(copy.confirmed());
    boolean others = false;
    for (AlarmMember alarm : alarms) {
      if (Switch.isAbandoned(alarm, ownership)) {
        member.fence(AlarmAction.DEACTIVATE, alarm.getMemberID());
        log.info("lifted the fence of an abandoned switch");
      } else if (alarm.getAlarm() == AlarmType.CORRUPT) {
        others |= ownership.getFence() == 0 || alarm.getMemberID() != ownership.getFence();
      }
    }
    if (others && !alarmedByOthers) {
      log.error("the source has an alarm CORRUPT that this store did not raise; requests fail");
    }
    return others;
  }

  /**
   * Compares a new copy with the source. The process that made it may have ended before it had
   * checked the copy, or because the check failed.
   */
  private void verify(Member member) throws InterruptedException {
    verifying = false;
    if (!copy.store.replica().rows().containsKey(VERIFIED)) {
      try {
        copy.note(VERIFIED, ByteString.copyFromUtf8(Comparison.of(copy, member)));
      } catch (CommandException e) {
        if (FollowRows.follows(LocalCopy.await(copy.confirmed()))) {
          throw new SourceLost(String.valueOf(e.getMessage()));
        }
      }
    }
  }

  /** A source that doesn't answer is stopped, as it should be, or another instance reaches it. */
  private boolean hasChanged(Ownership ownership) {
    for (int left = source.urls(ownership).size(); left > 0; left--) {
      Member member = null;
      try {
        member = source.candidate(ownership);
        long revision = member.revision();
        boolean changed = revision > ownership.getTakenRevision() || !member.isFenced();
        if (changed) {
          log.atError()
              .addKeyValue("url", member)
              .addKeyValue("revision", revision)
              .addKeyValue("takenRevision", ownership.getTakenRevision())
              .log("the source takes writes after the switch, which Rowan doesn't get. Stop it");
        }
        return changed;
      } catch (StatusRuntimeException | SourceLost e) {
        log.atDebug().setCause(e).log("the former source doesn't answer");
        if (member != null) {
          source.failed(member);
        }
      }
    }
    return false;
  }
}
