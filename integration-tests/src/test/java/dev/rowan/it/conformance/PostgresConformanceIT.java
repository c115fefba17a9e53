package dev.rowan.it.conformance;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;

/** Runs the conformance cases against Rowan on PostgreSQL. */
@Suite.Quick
final class PostgresConformanceIT extends ConformanceContract {
  @Override
  protected Server startSubject(String... flags) {
    return Embedded.over(PostgresServer.shared().newDatabase(), flags);
  }
}
