package dev.rowan.it.conformance;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import dev.rowan.it.SteadyLeader;
import java.util.List;

/** A follower of a quorum of three: the cases that need a new quorum each. */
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
