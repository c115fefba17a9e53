package dev.rowan.it.faults;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.PostgresServer;

/** Rowan over PostgreSQL. */
final class PostgresFaultsIT extends DatabaseFaultsContract {
  @Override
  DatabaseServer startDatabase() {
    return PostgresServer.start();
  }
}
