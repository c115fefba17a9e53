package dev.rowan.it.snapshot;

import dev.rowan.harness.PostgresServer;

/** Rowan over PostgreSQL. */
final class PostgresSnapshotIT extends SnapshotContract {
  @Override
  String newStore() {
    return PostgresServer.shared().newDatabase();
  }
}
