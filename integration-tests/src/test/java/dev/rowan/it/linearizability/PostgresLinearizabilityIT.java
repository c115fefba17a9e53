package dev.rowan.it.linearizability;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;

/** Runs the linearizability test against Rowan on PostgreSQL. */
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
