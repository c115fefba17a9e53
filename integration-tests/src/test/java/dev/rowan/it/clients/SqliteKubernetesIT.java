package dev.rowan.it.clients;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Rowan over SQLite. */
@Suite.Ci
final class SqliteKubernetesIT extends KubernetesContract {
  @Override
  Server start() {
    return Rowan.overSqlite();
  }
}
