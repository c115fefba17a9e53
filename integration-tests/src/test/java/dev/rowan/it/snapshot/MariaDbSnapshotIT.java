package dev.rowan.it.snapshot;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;

/** Runs the snapshot tests against Rowan on MariaDB. */
@Suite.Backup
final class MariaDbSnapshotIT extends SnapshotContract {
  @Override
  String newStore() {
    return MariaDbServer.shared().newDatabase();
  }
}
