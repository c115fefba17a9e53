package dev.rowan.it.conformance;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.PgBouncer;
import dev.rowan.it.Server;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/**
 * Runs the conformance cases against Rowan on PostgreSQL, connected through PgBouncer in
 * transaction mode.
 */
@Suite.Databases
final class PgBouncerConformanceIT extends ConformanceContract {
  private static final int POOL = 4;

  private static PgBouncer bouncer;

  @BeforeAll
  static void startBouncer() {
    bouncer = PgBouncer.inFrontOf(PostgresServer.shared().newDatabase(), POOL);
  }

  @AfterAll
  static void stopBouncer() {
    bouncer.close();
  }

  @Override
  protected Server startSubject(String... flags) {
    return Embedded.over(bouncer.endpoint(PostgresServer.shared().newDatabase()), flags);
  }
}
