package dev.rowan.it.snapshot;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import java.nio.file.Path;

/** Runs the snapshot streaming tests against Rowan on PostgreSQL. */
@Suite.Backup
final class PostgresSnapshotStreamIT extends SnapshotStreamContract {
  @Override
  String newStore() {
    return PostgresServer.shared().newDatabase();
  }

  @Override
  Path spoolDirectory(String endpoint) {
    return Path.of(System.getProperty("java.io.tmpdir"));
  }
}
