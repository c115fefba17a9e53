package dev.rowan.it.instances;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

@Suite.Databases
final class MariaDbInstancesIT extends InstancesContract {
  private static final MariaDbServer DATABASE = MariaDbServer.shared();

  @Override
  String newDatabase() {
    return DATABASE.newDatabase();
  }

  @Override
  Server start(String endpoint) {
    return Rowan.over(endpoint);
  }
}
