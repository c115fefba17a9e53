package dev.rowan.it.snapshot;

import dev.rowan.harness.MariaDbServer;

/** Rowan over MariaDB. */
final class MariaDbSnapshotIT extends SnapshotContract {
  @Override
  String newStore() {
    return MariaDbServer.shared().newDatabase();
  }
}
