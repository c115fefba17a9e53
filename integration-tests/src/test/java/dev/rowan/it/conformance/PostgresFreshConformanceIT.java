package dev.rowan.it.conformance;

import dev.rowan.harness.PostgresServer;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import java.util.List;

/** Rowan over PostgreSQL: the cases that need a new server each. */
final class PostgresFreshConformanceIT extends ConformanceContract {
  @Override
  protected Server startSubject(String... flags) {
    return Rowan.over(PostgresServer.shared().newDatabase(), flags);
  }

  @Override
  protected List<List<Case>> shared() {
    return List.of();
  }
}
