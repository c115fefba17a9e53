package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.SmallDisk;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests what happens when the database's disk fills up while two instances are writing. */
abstract class FullDatabaseContract {
  static final int DISK_MEGABYTES = 256;

  /** The free space that is left on the disk, which is enough for only a few writes. */
  private static final long LEFT_BYTES = 64 << 10;

  /** Starts a durable database server that stores its tables in the given directory. */
  abstract DatabaseServer startWithTablesIn(Path directory);

  /** Starts a durable database server that may crash when the given directory is full. */
  abstract DatabaseServer startCrashingIn(Path directory);

  /** Prepares Rowan's tables so that the database server survives a full disk. */
  void prepareTables(String endpoint) throws SQLException {}

  @Test
  void fullDiskRejectsWritesUntilSpaceIsFreed() throws SQLException {
    try (SmallDisk disk = SmallDisk.mount(DISK_MEGABYTES);
        DatabaseServer database = startWithTablesIn(disk.directory())) {
      String endpoint = database.newDatabase();
      try (AuditedServer audited = AuditedServer.open(Rowan.over(endpoint));
          Server second = Rowan.over(endpoint)) {
        prepareTables(endpoint);
        List<Write> writes = new ArrayList<>();
        try (Load first = Load.throughFailures(audited.server(), audited.random());
            Load other = Load.throughFailures(second, audited.random())) {
          first.awaitEachAcknowledged();
          other.awaitEachAcknowledged();
          disk.fillAllBut(LEFT_BYTES);
          first.awaitEachFull();
          other.awaitEachFull();
          assertReadsWork(audited.server());
          assertReadsWork(second);
          disk.makeRoom();
          first.awaitEachAcknowledged();
          other.awaitEachAcknowledged();
          writes.addAll(first.stop());
          writes.addAll(other.stop());
        }
        assertThat(writes)
            .map(Write::outcome)
            .contains(
                new Write.Rejected("RESOURCE_EXHAUSTED etcdserver: mvcc: database space exceeded"));
        audited.check(writes);
        database.kill();
        database.startAgain();
        audited.checkFullReplay();
      }
    }
  }

  @Test
  void databaseCrashOnFullDiskLosesNoWrites() {
    try (SmallDisk disk = SmallDisk.mount(DISK_MEGABYTES);
        DatabaseServer database = startCrashingIn(disk.directory());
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

  /** Checks that even linearizable reads still work. */
  static void assertReadsWork(Server server) {
    try (Client client = server.client()) {
      assertThat(client.kv().range(Requests.all().setCountOnly(true).build()).getCount())
          .isPositive();
    }
  }
}
