package dev.rowan.dialects.mysql;

import dev.rowan.harness.GaleraCluster;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** Tests the log on a Galera cluster, which aborts transactions that conflict across members. */
@Suite.Databases
final class GaleraTest extends MultiPrimaryContract {
  private static GaleraCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = GaleraCluster.start();
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Override
  List<Integer> ports() {
    return cluster.members().stream().map(MariaDbServer::port).toList();
  }
}
