package dev.rowan.it.http;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;

/**
 * Runs the HTTP conformance cases against Rowan on SQLite, using the port that also serves gRPC.
 */
@Suite.Quick
final class SqliteHttpConformanceIT extends HttpConformanceContract {
  @Override
  Server startSubject() {
    return Embedded.overSqlite(ALL_ORIGINS);
  }

  @Override
  int httpPort(Server subject) {
    return subject.port();
  }
}
