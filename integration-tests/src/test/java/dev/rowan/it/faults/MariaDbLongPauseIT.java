package dev.rowan.it.faults;

import dev.rowan.harness.MariaDbServer;

/** Over MariaDB, where a batch is one packet and nothing is held between two. */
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
