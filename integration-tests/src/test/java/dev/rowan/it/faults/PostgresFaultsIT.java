package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;

/** Runs the database fault tests against Rowan on PostgreSQL. */
@Suite.Ci
@Suite.Seeds
final class PostgresFaultsIT extends DatabaseFaultsContract {
  @Override
  DatabaseServer startDatabase() {
    return PostgresServer.start();
  }
}
