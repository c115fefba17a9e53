package dev.rowan.raft.ratis;

import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.RaftConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects when a leader should step down. Ratis commits no entry that the leader's own disk lacks,
 * but doesn't replace a leader with a stalled disk. Ratis also detects a lost majority only while
 * no entry is written.
 *
 * <p>The Raft thread checks; any thread may call {@link #diskLags}.
 */
final class LeaderWatch {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderWatch.class);
  private static final int STALLED_ELECTIONS = 5;

  /** A busy machine may delay a flush by this much. */
  private static final Duration SLOW_MIN = Duration.ofSeconds(1);

  private final SlowFlushes slowFlushes;
  private final Leadership leadership;
  private final Duration election;
  private final Duration proposal;
  private long flushed = -1;

  /** When the disk last had all entries, or got more. */
  private long progressNanos = System.nanoTime();

  private volatile boolean diskStalls;

  /** Until then, a member that has stepped down for its slow disk leaves elections to others. */
  private volatile long slowUntilNanos = System.nanoTime();

  private volatile BooleanSupplier proposerStalls = () -> false;

  /** The last time at which this member was no leader whose proposer alone stalls. */
  private long proposingNanos = System.nanoTime();

  private long applied = -1;

  /** When the state machine last had all committed entries, or got more. */
  private long appliedNanos = System.nanoTime();

  LeaderWatch(Leadership leadership, RaftConfig.Timing timing) {
    this.leadership = leadership;
    election = timing.election();
    proposal = timing.proposal();
    slowFlushes = new SlowFlushes(election.compareTo(SLOW_MIN) > 0 ? election : SLOW_MIN);
  }

  /** Whether entries have waited for the disk for several election timeouts, or it was slow. */
  boolean diskLags() {
    return diskStalls || System.nanoTime() - slowUntilNanos < 0;
  }

  void setProposerStalls(BooleanSupplier stalled) {
    proposerStalls = stalled;
  }

  /** Returns whether this member leads and should step down. Called once a heartbeat. */
  boolean shouldStepDown(List<PeerProgress> others, long appliedIndex) {
    checkDisk();
    boolean applyingStalls = checkApplying(appliedIndex);
    // A new leader's appenders start a moment after it.
    if (!leadership.leads() || others.isEmpty()) {
      proposingNanos = System.nanoTime();
      return false;
    }
    Map<Long, Long> answering =
        others.stream()
            .filter(other -> other.sinceContact().compareTo(election.multipliedBy(2)) <= 0)
            .collect(Collectors.toMap(PeerProgress::peerId, PeerProgress::matchIndex));
    Members members = leadership.members();
    boolean othersAhead = members.majority(id -> answering.getOrDefault(id, -1L) > flushed);
    long now = System.nanoTime();
    if (slowFlushes.check(flushed, othersAhead, now)) {
      slowUntilNanos = now + STALLED_ELECTIONS * election.toNanos();
      LOG.warn("this leader's disk is much slower than the others', so another member should lead");
      return true;
    }
    if (diskStalls && othersAhead) {
      LOG.warn("this leader's disk doesn't answer, so another member should lead");
      return true;
    }
    if (isProposerStuck(applyingStalls || proposerStalls.getAsBoolean(), members, answering)) {
      LOG.warn("this leader commits nothing while requests wait, so another member should lead");
      return true;
    }
    return answering.size() < others.size()
        && !members.majority(id -> id == leadership.memberId() || answering.containsKey(id));
  }

  /**
   * The others must be able to elect a leader, and must not be the cause. A proposer that has
   * waited for a leader gets some time to notice that it has one.
   */
  private boolean isProposerStuck(boolean stalls, Members members, Map<Long, Long> answering) {
    long now = System.nanoTime();
    long last = leadership.last().index();
    if (!stalls || !members.majority(id -> answering.getOrDefault(id, -1L) >= last)) {
      proposingNanos = now;
    }
    return now - proposingNanos > election.toNanos();
  }

  /** Returns whether a committed entry has waited for so long that its proposal has failed. */
  private boolean checkApplying(long appliedIndex) {
    long now = System.nanoTime();
    if (appliedIndex != applied || appliedIndex >= leadership.commitIndex()) {
      appliedNanos = now;
    }
    applied = appliedIndex;
    return now - appliedNanos > proposal.toNanos();
  }

  private void checkDisk() {
    long now = System.nanoTime();
    long before = flushed;
    flushed = leadership.log().getFlushIndex();
    if (flushed != before || flushed >= leadership.last().index()) {
      progressNanos = now;
    }
    diskStalls = now - progressNanos > STALLED_ELECTIONS * election.toNanos();
  }
}
