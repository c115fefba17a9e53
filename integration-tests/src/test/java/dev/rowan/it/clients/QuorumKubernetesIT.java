package dev.rowan.it.clients;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Runs the Kubernetes tests against a follower in a three-member quorum. */
@Suite.Clients
final class QuorumKubernetesIT extends KubernetesContract {
  private static final int MEMBERS = 3;

  @Override
  Server start() {
    return Server.follower(Rowan.quorum(MEMBERS));
  }
}
