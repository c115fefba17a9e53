package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;

/** Tests restoring PostgreSQL to an earlier state while Rowan is running. */
@Suite.Ci
final class PostgresBackwardsIT extends BackwardsContract {
  @Override
  DatabaseServer startDatabase() {
    return PostgresServer.start();
  }
}
