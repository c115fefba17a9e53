package dev.rowan.it.instances;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

@Suite.Ci
final class PostgresInstancesIT extends InstancesContract {
  @Override
  String newDatabase() {
    return PostgresServer.shared().newDatabase();
  }

  @Override
  Server start(String endpoint) {
    return Rowan.over(endpoint);
  }
}
