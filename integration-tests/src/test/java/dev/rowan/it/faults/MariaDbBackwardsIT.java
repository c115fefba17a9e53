package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.MariaDbServer;

/** An older MariaDB under Rowan. */
final class MariaDbBackwardsIT extends BackwardsContract {
  @Override
  DatabaseServer startDatabase() {
    return MariaDbServer.start();
  }
}
