package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;

/** Runs the database fault tests against Rowan on MariaDB. */
@Suite.Databases
final class MariaDbFaultsIT extends DatabaseFaultsContract {
  @Override
  DatabaseServer startDatabase() {
    return MariaDbServer.start();
  }
}
