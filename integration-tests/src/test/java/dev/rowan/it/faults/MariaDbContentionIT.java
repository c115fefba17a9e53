package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.SQLException;

/** Runs the contention tests against Rowan on MariaDB. */
@Suite.Databases
final class MariaDbContentionIT extends ContentionContract {
  @Override
  DatabaseServer database() {
    return MariaDbServer.shared();
  }

  @Override
  Connection connect(String endpoint) throws SQLException {
    return MariaDbServer.connect(endpoint);
  }

  @Override
  String lockLogTable() {
    return "LOCK TABLES log READ";
  }
}
