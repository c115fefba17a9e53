package dev.rowan.it.clients;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

@Suite.Clients
final class RowanTlsIT extends TlsContract {
  @Override
  Server start(String... flags) {
    return Rowan.overSqlite(flags);
  }
}
