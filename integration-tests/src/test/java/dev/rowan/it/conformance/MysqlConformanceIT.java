package dev.rowan.it.conformance;

import dev.rowan.harness.MysqlServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;

/** Runs the conformance cases against Rowan on MySQL. */
@Suite.Databases
final class MysqlConformanceIT extends ConformanceContract {
  @Override
  protected Server startSubject(String... flags) {
    return Embedded.over(MysqlServer.shared().newDatabase(), flags);
  }
}
