package dev.rowan.it.snapshot;

import dev.rowan.harness.Suite;
import dev.rowan.it.Server;

/** Rowan over SQLite. */
@Suite.Ci
final class SqliteSnapshotIT extends SnapshotContract {
  @Override
  String newStore() {
    return "sqlite://" + Server.newFolder("rowan-sqlite").resolve("rowan.db");
  }
}
