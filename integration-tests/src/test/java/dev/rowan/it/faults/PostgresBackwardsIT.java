package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;

/** An older PostgreSQL under Rowan. */
@Suite.Ci
final class PostgresBackwardsIT extends BackwardsContract {
  @Override
  DatabaseServer startDatabase() {
    return PostgresServer.start();
  }
}
