package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/** Runs the contention tests against Rowan on MariaDB. */
@Suite.Databases
final class MariaDbContentionIT extends ContentionContract {
  @Override
  DatabaseServer database() {
    return MariaDbServer.shared();
  }

  /** An instance reads only 64 rows per round trip, and must keep up with the busy instance. */
  @Override
  Duration roundTrip() {
    return Duration.ofMillis(10);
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
