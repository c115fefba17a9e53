package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.MariaDbServer;

/** Rowan over MariaDB. */
final class MariaDbFaultsIT extends DatabaseFaultsContract {
  @Override
  DatabaseServer startDatabase() {
    return MariaDbServer.start();
  }
}
