package dev.rowan.it.linearizability;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;

/** Runs the linearizability test against Rowan on MariaDB. */
@Suite.Ci
@Suite.Seeds
final class MariaDbLinearizabilityIT extends LinearizabilityContract {
  @Override
  int defaultSeconds() {
    return 10;
  }

  @Override
  Subject start() {
    return Instances.over(MariaDbServer.start());
  }
}
