package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;

/** Tests restoring MariaDB to an earlier state while Rowan is running. */
@Suite.Failover
final class MariaDbBackwardsIT extends BackwardsContract {
  @Override
  DatabaseServer startDatabase() {
    return MariaDbServer.start();
  }
}
