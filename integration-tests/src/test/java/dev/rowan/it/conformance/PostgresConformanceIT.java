package dev.rowan.it.conformance;

import dev.rowan.harness.PostgresServer;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Rowan over PostgreSQL. */
final class PostgresConformanceIT extends ConformanceContract {
  @Override
  protected Server startSubject(String... flags) {
    return Rowan.over(PostgresServer.shared().newDatabase(), flags);
  }

  /** {@link PostgresFreshConformanceIT} has them. */
  @Override
  protected boolean withFreshStores() {
    return false;
  }
}
