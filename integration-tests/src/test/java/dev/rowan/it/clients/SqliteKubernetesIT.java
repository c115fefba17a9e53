package dev.rowan.it.clients;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Runs the Kubernetes tests with Rowan on SQLite. */
@Suite.Ci
final class SqliteKubernetesIT extends KubernetesContract {
  @Override
  Server start() {
    return Rowan.overSqlite();
  }
}
