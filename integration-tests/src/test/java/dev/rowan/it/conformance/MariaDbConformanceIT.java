package dev.rowan.it.conformance;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;

/** Runs the conformance cases against Rowan on MariaDB. */
@Suite.Ci
final class MariaDbConformanceIT extends ConformanceContract {
  @Override
  protected Server startSubject(String... flags) {
    return Embedded.over(MariaDbServer.shared().newDatabase(), flags);
  }
}
