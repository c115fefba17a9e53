package dev.rowan.it.conformance;

import dev.rowan.harness.Suite;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import dev.rowan.it.SteadyLeader;
import java.util.List;

/** Checks that a follower in a three-member etcd cluster returns the recorded responses. */
@Suite.Etcd
final class EtcdQuorumConformanceIT extends ConformanceContract {
  private static final int MEMBERS = 3;

  @Override
  protected Server startSubject(String... flags) {
    return Server.follower(Etcd.quorum(MEMBERS, SteadyLeader.flags(flags)));
  }

  @Override
  protected List<List<Case>> shared() {
    return casesForAnyClusterSize();
  }

  @Override
  protected boolean withFreshStores() {
    return false;
  }
}
