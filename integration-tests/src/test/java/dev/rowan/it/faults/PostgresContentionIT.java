package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.SQLException;

/** Runs the contention tests against Rowan on PostgreSQL. */
@Suite.Databases
final class PostgresContentionIT extends ContentionContract {
  @Override
  DatabaseServer database() {
    return PostgresServer.shared();
  }

  @Override
  Connection connect(String endpoint) throws SQLException {
    return PostgresServer.connect(endpoint);
  }

  @Override
  String lockLogTable() {
    return "BEGIN; LOCK TABLE log IN SHARE MODE";
  }
}
