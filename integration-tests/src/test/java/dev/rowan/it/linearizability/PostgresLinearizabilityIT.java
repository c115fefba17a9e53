package dev.rowan.it.linearizability;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;

/** Rowan over PostgreSQL. */
@Suite.Ci
@Suite.Seeds
final class PostgresLinearizabilityIT extends LinearizabilityContract {
  @Override
  int defaultSeconds() {
    return 20;
  }

  @Override
  Subject start() {
    return Instances.over(PostgresServer.start());
  }
}
