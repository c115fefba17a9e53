package dev.rowan.it.conformance;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import dev.rowan.it.SteadyLeader;
import java.util.List;

/** Runs the conformance cases against a follower in a three-member quorum. */
@Suite.Ci
final class QuorumConformanceIT extends ConformanceContract {
  private static final int MEMBERS = 3;

  @Override
  protected Server startSubject(String... flags) {
    return Server.follower(Embedded.quorum(MEMBERS, SteadyLeader.flags(flags)));
  }

  @Override
  protected List<List<Case>> shared() {
    return casesForAnyClusterSize();
  }

  /**
   * Returns false, because {@link QuorumFreshConformanceIT} runs the cases that need a new store.
   */
  @Override
  protected boolean withFreshStores() {
    return false;
  }
}
