package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/** Tests Rowan on a MariaDB server that runs out of space for its tables. */
@Suite.Databases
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
}
