package dev.rowan.it.snapshot;

import dev.rowan.harness.Suite;
import dev.rowan.it.Server;
import java.nio.file.Path;

/** Runs the snapshot streaming tests against Rowan on SQLite. */
@Suite.Backup
final class SqliteSnapshotStreamIT extends SnapshotStreamContract {
  @Override
  String newStore() {
    return "sqlite://" + Server.newDirectory("rowan-sqlite").resolve("rowan.db");
  }

  @Override
  Path spoolDirectory(String endpoint) {
    return Path.of(endpoint.substring("sqlite://".length())).resolveSibling("");
  }
}
