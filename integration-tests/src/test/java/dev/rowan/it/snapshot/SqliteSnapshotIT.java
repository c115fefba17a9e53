package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Server;
import dev.rowan.it.clients.Program;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs the snapshot tests against Rowan on SQLite. */
@Suite.Ci
final class SqliteSnapshotIT extends SnapshotContract {
  @Override
  String newStore() {
    return "sqlite://" + Server.newDirectory("rowan-sqlite").resolve("rowan.db");
  }

  /** etcd 3.6 refuses to start on data with a newer storage version. */
  @Test
  void snapshotHasStorageVersionThatOlderEtcdAccepts() {
    try (Server rowan = Embedded.overSqlite()) {
      String file = rowan.directory().resolve("snapshot").toString();
      Tools.etcdctl(rowan, "snapshot", "save", file);

      Program status =
          Program.run(
              GoProgram.ETCDUTL, "", List.of("snapshot", "status", file, "--write-out=json"));

      assertThat(status.output()).contains("\"version\":\"3.6.0\"");
    }
  }
}
