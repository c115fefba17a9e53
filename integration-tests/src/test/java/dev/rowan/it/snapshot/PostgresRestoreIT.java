package dev.rowan.it.snapshot;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** Runs the restore tests against Rowan on PostgreSQL. */
@Suite.Backup
final class PostgresRestoreIT extends RestoreContract {
  @Override
  String newStore() {
    return PostgresServer.shared().newDatabase();
  }

  @Override
  long bytes(String endpoint) throws SQLException {
    try (Connection connection = PostgresServer.connect(endpoint);
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery("SELECT pg_database_size(current_database())")) {
      result.next();
      return result.getLong(1);
    }
  }
}
