package dev.rowan.it.clients;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Runs the Kubernetes tests with Rowan on PostgreSQL. */
@Suite.Ci
final class PostgresKubernetesIT extends KubernetesContract {
  @Override
  Server start() {
    return Rowan.overPostgres();
  }
}
