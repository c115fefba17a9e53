package dev.rowan.it.linearizability;

import dev.rowan.harness.PostgresServer;

/** Rowan over PostgreSQL. */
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
