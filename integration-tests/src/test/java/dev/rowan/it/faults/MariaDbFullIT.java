package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;
import java.nio.file.Path;

/** Tests Rowan on a MariaDB server that runs out of space for its tables. */
@Suite.Databases
final class MariaDbFullIT extends FullDatabaseContract {
  @Override
  DatabaseServer startWithTablesIn(Path directory) {
    return MariaDbServer.startWithTablesIn(directory);
  }
}
