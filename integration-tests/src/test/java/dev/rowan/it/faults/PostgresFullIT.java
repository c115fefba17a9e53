package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.SmallDisk;
import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests Rowan on a PostgreSQL server that runs out of space, either for its tables or for its
 * write-ahead log.
 */
@Suite.Databases
final class PostgresFullIT extends FullDatabaseContract {
  @Override
  DatabaseServer startWithTablesIn(Path directory) {
    return PostgresServer.startWithTablesIn(directory);
  }

  /**
   * PostgreSQL panics if it can't write its write-ahead log, and may not even restart until space
   * is freed.
   */
  @Test
  void databaseCrashOnFullDiskLosesNoWrites() {
    try (SmallDisk disk = SmallDisk.mount(DISK_MEGABYTES);
        DatabaseServer database = PostgresServer.startIn(disk.directory());
        AuditedServer audited = AuditedServer.open(Rowan.over(database.newDatabase()))) {
      List<Write> writes;
      try (Load load = Load.throughFailures(audited.server(), audited.random())) {
        load.awaitEachAcknowledged();
        disk.fillAllBut(LEFT_BYTES);
        load.awaitEachFailedOrFull();
        database.kill();
        disk.makeRoom();
        database.startAgain();
        load.awaitEachAcknowledged();
        writes = load.stop();
      }
      audited.check(writes);
      audited.checkFullReplay();
    }
  }
}
