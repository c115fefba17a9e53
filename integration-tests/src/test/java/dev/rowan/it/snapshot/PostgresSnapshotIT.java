package dev.rowan.it.snapshot;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;

/** Runs the snapshot tests against Rowan on PostgreSQL. */
@Suite.Backup
final class PostgresSnapshotIT extends SnapshotContract {
  @Override
  String newStore() {
    return PostgresServer.shared().newDatabase();
  }
}
