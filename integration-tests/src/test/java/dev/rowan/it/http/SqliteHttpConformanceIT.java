package dev.rowan.it.http;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;

/** Rowan over SQLite, on the port that gRPC uses too. */
@Suite.Quick
final class SqliteHttpConformanceIT extends HttpConformanceContract {
  @Override
  Server startSubject() {
    return Embedded.overSqlite();
  }

  @Override
  int httpPort(Server subject) {
    return subject.port();
  }
}
