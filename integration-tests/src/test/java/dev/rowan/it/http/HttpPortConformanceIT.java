package dev.rowan.it.http;

import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;

/** Runs the HTTP conformance cases against Rowan with a separate port for HTTP. */
@Suite.Ci
final class HttpPortConformanceIT extends HttpConformanceContract {
  private final int port = Ports.free();

  @Override
  Server startSubject() {
    return Embedded.overSqlite(ALL_ORIGINS, "--listen-client-http-urls=http://127.0.0.1:" + port);
  }

  @Override
  int httpPort(Server subject) {
    return port;
  }
}
