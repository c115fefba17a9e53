package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.PostgresServer;

/** An older PostgreSQL under Rowan. */
final class PostgresBackwardsIT extends BackwardsContract {
  @Override
  DatabaseServer startDatabase() {
    return PostgresServer.start();
  }
}
