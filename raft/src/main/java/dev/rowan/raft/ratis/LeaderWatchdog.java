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
 * Detects when a leader should step down. Ratis doesn't commit an entry until it is on the leader's
 * own disk, yet it doesn't replace a leader whose disk has stalled. In addition, Ratis detects the
 * loss of a majority only while no entry is being written.
 *
 * <p>The checks run on the Raft thread, but any thread may call {@link #diskLags}.
 */
final class LeaderWatchdog {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderWatchdog.class);
  private static final int STALLED_ELECTIONS = 5;

  /** The minimum duration of a slow flush. Shorter delays are normal on a busy host. */
  private static final Duration SLOW_MIN = Duration.ofSeconds(1);

  private final SlowFlushes slowFlushes;
  private final RatisState leadership;
  private final Duration election;
  private final Duration proposal;
  private long flushed = -1;

  /** The last time at which the flush index advanced or covered the whole log. */
  private long progressNanos = System.nanoTime();

  private volatile boolean diskStalls;

  /**
   * The time until which this member stays out of elections after stepping down because of a slow
   * disk.
   */
  private volatile long slowUntilNanos = System.nanoTime();

  private volatile BooleanSupplier proposerStalls = () -> false;

  /**
   * The last time at which this member wasn't stuck. Being stuck means that it can't propose
   * requests even though the other members are up to date.
   */
  private long proposingNanos = System.nanoTime();

  private long applied = -1;

  /** The last time at which the applied index advanced or had reached the commit index. */
  private long appliedNanos = System.nanoTime();

  LeaderWatchdog(RatisState leadership, RaftConfig.Timing timing) {
    this.leadership = leadership;
    election = timing.election();
    proposal = timing.proposal();
    slowFlushes = new SlowFlushes(election.compareTo(SLOW_MIN) > 0 ? election : SLOW_MIN);
  }

  /**
   * Returns whether entries have been waiting for the disk for several election timeouts, or the
   * disk was recently found to be slow.
   */
  boolean diskLags() {
    return diskStalls || System.nanoTime() - slowUntilNanos < 0;
  }

  void setProposerStalls(BooleanSupplier stalled) {
    proposerStalls = stalled;
  }

  /**
   * Returns whether this member is the leader and should step down. Called once per heartbeat
   * interval.
   */
  boolean shouldStepDown(List<PeerProgress> others, long appliedIndex) {
    checkDisk();
    boolean applyingStalls = checkApplying(appliedIndex);
    // The list may be empty because a new leader's appenders start shortly after its election.
    if (!leadership.leads() || others.isEmpty()) {
      proposingNanos = System.nanoTime();
      return false;
    }
    Map<Long, Long> responsive =
        others.stream()
            .filter(other -> other.sinceContact().compareTo(election.multipliedBy(2)) <= 0)
            .collect(Collectors.toMap(PeerProgress::peerId, PeerProgress::matchIndex));
    Members members = leadership.members();
    boolean othersAhead = members.majority(id -> responsive.getOrDefault(id, -1L) > flushed);
    long now = System.nanoTime();
    if (slowFlushes.check(flushed, othersAhead, now)) {
      slowUntilNanos = now + STALLED_ELECTIONS * election.toNanos();
      LOG.warn(
          "this leader's disk is much slower than those of the other members, so another "
              + "member should become the leader");
      return true;
    }
    if (diskStalls && othersAhead) {
      LOG.warn("this leader's disk is not responding, so another member should become the leader");
      return true;
    }
    if (isProposerStuck(applyingStalls || proposerStalls.getAsBoolean(), members, responsive)) {
      LOG.warn(
          "this leader is not committing anything although requests are waiting, so another "
              + "member should become the leader");
      return true;
    }
    return responsive.size() < others.size()
        && !members.majority(id -> id == leadership.memberId() || responsive.containsKey(id));
  }

  /**
   * Returns whether this member has been unable to propose requests for longer than an election
   * timeout. That grace period gives the application time to notice a new leader. The time counts
   * only while the other members that are up to date form a majority, because they then aren't
   * causing the delay and can elect a new leader.
   */
  private boolean isProposerStuck(boolean stalls, Members members, Map<Long, Long> responsive) {
    long now = System.nanoTime();
    long last = leadership.last().index();
    if (!stalls || !members.majority(id -> responsive.getOrDefault(id, -1L) >= last)) {
      proposingNanos = now;
    }
    return now - proposingNanos > election.toNanos();
  }

  /**
   * Returns whether a committed entry has remained unapplied for longer than the proposal timeout.
   */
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
