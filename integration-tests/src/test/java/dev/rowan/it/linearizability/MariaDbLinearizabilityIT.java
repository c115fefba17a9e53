package dev.rowan.it.linearizability;

import dev.rowan.harness.MariaDbServer;

/** Rowan over MariaDB. */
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
