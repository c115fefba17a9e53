package dev.rowan.raft.ratis;

import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

/**
 * Ensures that every member responds to vote requests, but that only voters run for election, as in
 * etcd.
 *
 * <p>A member's view of the membership may be outdated. Ratis refuses all vote requests while the
 * member is a listener, or if it was restarted during its own promotion or removal. Ratis also
 * shuts down a follower that starts an election without being a voter. This class therefore makes
 * every member a follower, and runs the election timer only on voters.
 *
 * <p>May be called from any thread that is allowed to block on Ratis' lock. {@link #outdated} never
 * blocks.
 */
final class Roles {

  private final RatisState leadership;
  private final RatisInternals internals;

  Roles(RatisState leadership, RatisInternals internals) {
    this.leadership = leadership;
    this.internals = internals;
  }

  /** Called after Ratis has started and before it receives any message. */
  void start() {
    RaftServer.Division member = leadership.division();
    synchronized (member) {
      if (member.getInfo().getLifeCycleState() == LifeCycle.State.STARTING) {
        internals.startAsFollower(member);
      } else if (member.getInfo().isListener()) {
        internals.becomeFollower(member);
      }
      update();
    }
  }

  /**
   * Removes promoted members from Ratis' list of learners. Called before each vote request. During
   * a promotion, Ratis lists the member as both a voter and a learner, and a newly elected leader
   * would then never send anything.
   */
  void prepareToLead() {
    internals.forgetPromotedLearners(leadership.division().getRaftConf());
  }

  /** Returns whether {@link #update} needs to start or stop the election timer. */
  boolean outdated() {
    RaftServer.Division member = leadership.division();
    return leadership.alive()
        && member.getInfo().isFollower()
        && internals.hasTimer(member) != leadership.mayCampaign();
  }

  /** Starts or stops the election timer. */
  void update() {
    RaftServer.Division member = leadership.division();
    synchronized (member) {
      if (!outdated()) {
        return;
      }
      if (leadership.mayCampaign()) {
        internals.startTimer(member);
      } else {
        internals.stopTimer(member);
      }
    }
  }
}
