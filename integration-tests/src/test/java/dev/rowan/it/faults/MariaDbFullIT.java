package dev.rowan.it.faults;

import static org.awaitility.Awaitility.await;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.SmallDisk;
import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests Rowan on a MariaDB server that runs out of space. */
@Suite.Limits
final class MariaDbFullIT extends FullDatabaseContract {
  @Override
  DatabaseServer startWithTablesIn(Path directory) {
    return MariaDbServer.startWithTablesIn(directory);
  }

  /** InnoDB aborts if it has no space for a rollback. */
  @Override
  DatabaseServer startCrashingIn(Path directory) {
    return startWithTablesIn(directory);
  }

  /**
   * Enlarges the head table's file. An append that finds the log table full rolls back its head,
   * and a new file has no spare pages for that.
   */
  @Override
  void prepareTables(String endpoint) throws SQLException {
    try (Connection connection = MariaDbServer.connect(endpoint);
        Statement statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      statement.execute("INSERT INTO head SELECT 1000000 + seq, 1, -1, 0 FROM seq_1_to_50000");
      connection.rollback();
    }
  }

  /**
   * MariaDB 11.4.5 doesn't retry the blocked commit after space is freed, so it needs a restart.
   */
  @Test
  void fullBinaryLogBlocksWritesButLosesNone() {
    try (SmallDisk disk = SmallDisk.mount(DISK_MEGABYTES);
        DatabaseServer database =
            MariaDbServer.start("--log-bin=" + disk.directory().resolve("bin"), "--sync-binlog=1");
        AuditedServer audited = AuditedServer.open(Rowan.over(database.newDatabase()))) {
      Server server = audited.server();
      List<Write> writes;
      try (Load load = Load.throughFailures(server, audited.random())) {
        load.awaitEachAcknowledged();
        disk.fillAllBut(0);
        load.awaitEachFailed();
        await().until(() -> Scrape.fetch(server.port(), "/readyz").contains("failed"));
        assertReadsWork(server);
        disk.makeRoom();
        database.kill();
        database.startAgain();
        load.awaitEachAcknowledged();
        writes = load.stop();
      }
      audited.check(writes);
      audited.checkFullReplay();
    }
  }
}
