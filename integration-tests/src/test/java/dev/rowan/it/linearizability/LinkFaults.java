package dev.rowan.it.linearizability;

import dev.rowan.harness.Flow.Mode;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;

/** Network faults between the members of a quorum. */
final class LinkFaults {
  private final Quorum quorum;
  private final Network network;

  private LinkFaults(Quorum quorum) {
    this.quorum = quorum;
    this.network = quorum.network();
  }

  static List<Fault> of(Quorum quorum) {
    LinkFaults faults = new LinkFaults(quorum);
    IntSupplier leader = quorum::leader;
    IntSupplier follower = quorum::follower;
    return List.of(
        faults.onMember("the leader is cut off", leader, faults::cutOff),
        faults.onMember("a follower is cut off", follower, faults::cutOff),
        faults.onMember("the leader receives nothing", leader, faults::blockInbound),
        faults.onMember("a follower receives nothing", follower, faults::blockInbound),
        faults.onMember("the leader can't send", leader, faults::blockOutbound),
        faults.onMember("a follower can't send", follower, faults::blockOutbound),
        faults.betweenPair("the leader and a follower are partitioned", true, true),
        faults.betweenPair("the leader can't send to a follower", true, false),
        faults.betweenPair("a follower can't send to the leader", false, true),
        faults.onMember(
            "the leader is slow", leader, member -> faults.setBothDirections(member, Mode.DELAY)),
        faults.onMember(
            "a follower is flaky",
            follower,
            member -> faults.setBothDirections(member, Mode.FLAKY)),
        faults.onAllLinks("all links are flaky", Mode.FLAKY),
        faults.onAllLinks("all links are blocked", Mode.HOLD),
        faults.onAllLinks("all links are slow", Mode.DELAY),
        Fault.instantaneous("all connections are cut", faults.network::cut));
  }

  private void cutOff(int member) {
    setBothDirections(member, Mode.HOLD);
  }

  private void setBothDirections(int member, Mode mode) {
    network.setOut(member, mode);
    network.setIn(member, mode);
  }

  private void blockInbound(int member) {
    network.setIn(member, Mode.HOLD);
  }

  private void blockOutbound(int member) {
    network.setOut(member, Mode.HOLD);
  }

  private void heal() {
    network.setAll(Mode.PASS);
  }

  private Fault onMember(String name, IntSupplier which, IntConsumer what) {
    return Fault.deferred(
        name,
        () -> {
          int member = which.getAsInt();
          return new Fault("member " + member, () -> what.accept(member), this::heal)
              .withUnaffected(quorum.others(member));
        });
  }

  /**
   * Creates a fault that blocks traffic between the leader and a follower, in one or both
   * directions. Each of them can still reach the third member.
   */
  private Fault betweenPair(String name, boolean fromLeader, boolean toLeader) {
    return Fault.deferred(
        name,
        () -> {
          int leader = quorum.leader();
          int follower = quorum.follower();
          Runnable begin =
              () -> {
                network.set(leader, follower, fromLeader ? Mode.HOLD : Mode.PASS);
                network.set(follower, leader, toLeader ? Mode.HOLD : Mode.PASS);
              };
          Instance third = quorum.instance(quorum.third(leader, follower));
          return new Fault(leader + " and " + follower, begin, this::heal)
              .withUnaffected(List.of(third));
        });
  }

  private Fault onAllLinks(String name, Mode mode) {
    return new Fault(name, () -> network.setAll(mode), this::heal);
  }
}
