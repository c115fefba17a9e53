package dev.rowan.dialects.mysql;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.Batches;
import dev.rowan.dialects.SharedLog;
import dev.rowan.harness.MysqlGroup;
import dev.rowan.harness.MysqlServer;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the log on Group Replication in multi-primary mode. */
@Suite.Failover
final class MultiPrimaryGroupTest extends MultiPrimaryContract {
  @AutoClose private static MysqlGroup cluster;

  @BeforeAll
  static void start() {
    cluster = MysqlGroup.multiPrimary();
  }

  @Override
  List<Integer> ports() {
    return cluster.members().stream().map(MysqlServer::port).toList();
  }

  /**
   * The locked member can't apply the batch, so its queries wait until the lock is released. With
   * TLS, closing such a connection waits too.
   */
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void logOpensWhileBackupBlocksQueriesOnFirstMember() throws Exception {
    String hosts = ports().stream().map(port -> "127.0.0.1:" + port).collect(joining(","));
    var withoutTimeout = Map.of("user", "root", "sslMode", "trust", "socketTimeout", "0");
    open(ports().getFirst(), "locked").close();
    try (SharedLog writer = open(ports().getLast(), "locked");
        Connection backup = cluster.members().getFirst().connect();
        Statement lock = backup.createStatement()) {
      lock.execute("FLUSH TABLES WITH READ LOCK");
      Batches batches = new Batches(writer.head());
      writer.append(batches.next(batches.put("a", "1")));

      try (SharedLog log = new MysqlDatabase(hosts, "locked", withoutTimeout).openLog()) {
        assertThat(log.head()).isEqualTo(writer.head());
      }
    }
  }
}
