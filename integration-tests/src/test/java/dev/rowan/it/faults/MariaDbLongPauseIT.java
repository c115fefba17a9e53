package dev.rowan.it.faults;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;

/**
 * Runs the long-pause test on MariaDB, where a batch is sent as a single packet and no lock is held
 * between batches.
 */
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
