package dev.rowan.it.conformance;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import dev.rowan.it.SteadyLeader;
import java.util.List;

/**
 * Runs the conformance cases that need a new store, each against a follower in a new three-member
 * quorum.
 */
@Suite.Quorum
final class QuorumFreshConformanceIT extends ConformanceContract {
  private static final int MEMBERS = 3;

  @Override
  protected Server startSubject(String... flags) {
    return Server.follower(Embedded.quorum(MEMBERS, SteadyLeader.flags(flags)));
  }

  @Override
  protected List<List<Case>> shared() {
    return List.of();
  }
}
