package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import java.nio.file.Path;

/**
 * Tests Rowan on a PostgreSQL server that runs out of space, either for its tables or for its
 * write-ahead log.
 */
@Suite.Limits
final class PostgresFullIT extends FullDatabaseContract {
  @Override
  DatabaseServer startWithTablesIn(Path directory) {
    return PostgresServer.startWithTablesIn(directory);
  }

  /**
   * PostgreSQL panics if it can't write its write-ahead log, and may not even restart until space
   * is freed.
   */
  @Override
  DatabaseServer startCrashingIn(Path directory) {
    return PostgresServer.startIn(directory);
  }
}
