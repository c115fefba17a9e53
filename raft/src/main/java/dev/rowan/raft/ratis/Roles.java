package dev.rowan.raft.ratis;

import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

/**
 * Lets every member answer candidates, and only voters stand for election, as in etcd.
 *
 * <p>A member's own set of members may be outdated. Ratis refuses all votes while it is a listener,
 * or after a start during its own promotion or removal. And it closes a follower that stands
 * without a vote. So here each member is a follower, and only a voter has an election timer.
 *
 * <p>Any thread that may wait for Ratis' lock. {@link #outdated} never waits.
 */
final class Roles {

  private final Leadership leadership;
  private final Internals internals;

  Roles(Leadership leadership, Internals internals) {
    this.leadership = leadership;
    this.internals = internals;
  }

  /** Called once Ratis has started, before it gets a message. */
  void start() {
    RaftServer.Division member = leadership.division();
    synchronized (member) {
      if (member.getInfo().getLifeCycleState() == LifeCycle.State.STARTING) {
        internals.run(member);
      } else if (member.getInfo().isListener()) {
        internals.follow(member);
      }
      update();
    }
  }

  /**
   * Called before each request for a vote. During a promotion, Ratis counts the member as a voter
   * and as a learner. A new leader fails at that, and stays a leader that sends nothing.
   */
  void prepareToLead() {
    internals.forgetPromotedLearners(leadership.division().getRaftConf());
  }

  /** Whether {@link #update} has work. */
  boolean outdated() {
    RaftServer.Division member = leadership.division();
    return leadership.alive()
        && member.getInfo().isFollower()
        && internals.hasTimer(member) != leadership.stands();
  }

  /** Starts or stops the election timer. */
  void update() {
    RaftServer.Division member = leadership.division();
    synchronized (member) {
      if (!outdated()) {
        return;
      }
      if (leadership.stands()) {
        internals.startTimer(member);
      } else {
        internals.stopTimer(member);
      }
    }
  }
}
