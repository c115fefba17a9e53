package dev.rowan.it.snapshot;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;

/** Rowan over PostgreSQL. */
@Suite.Backup
final class PostgresSnapshotIT extends SnapshotContract {
  @Override
  String newStore() {
    return PostgresServer.shared().newDatabase();
  }
}
