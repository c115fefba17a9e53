package dev.rowan.dialects.mysql;

import dev.rowan.harness.GaleraCluster;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;

/** Tests the log on a Galera cluster, which aborts transactions that conflict across members. */
@Suite.Failover
final class GaleraTest extends MultiPrimaryContract {
  @AutoClose private static GaleraCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = GaleraCluster.start();
  }

  @Override
  List<Integer> ports() {
    return cluster.members().stream().map(MariaDbServer::port).toList();
  }
}
