package dev.rowan.it.faults;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;

/** Over MariaDB, where a batch is one packet and nothing is held between two. */
@Suite.Databases
final class MariaDbLongPauseIT extends LongPauseContract {
  @Override
  String newDatabase() {
    return MariaDbServer.shared().newDatabase();
  }

  @Override
  boolean holdsLock(String endpoint) {
    return true;
  }
}
