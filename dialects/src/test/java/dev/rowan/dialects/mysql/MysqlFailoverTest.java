package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests failover with a primary and a replica that swap roles. */
@Suite.Failover
final class MysqlFailoverTest {
  /**
   * The maximum recovery time. Kubernetes controllers lose their leader election leases after an
   * outage this long.
   */
  private static final Duration RECOVERY_TIME_MAX = Duration.ofSeconds(10);

  private static MariaDbServer first;
  private static MariaDbServer second;

  @BeforeAll
  static void start() {
    first = MariaDbServer.start("--server-id=1", "--log-bin=binlog", "--skip-ssl");
    second = MariaDbServer.start("--server-id=2", "--log-bin=binlog", "--skip-ssl");
    replicate(first, second);
  }

  @AfterAll
  static void stop() {
    first.close();
    second.close();
  }

  private static void replicate(MariaDbServer from, MariaDbServer to) {
    to.execute(
        "CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_USER='root', MASTER_PORT="
            + from.port()
            + ", MASTER_SSL=0, MASTER_SSL_VERIFY_SERVER_CERT=0, MASTER_USE_GTID=slave_pos");
    to.execute("START SLAVE");
    to.execute("SET GLOBAL read_only=1");
  }

  private static Connection connect(MariaDbServer server) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:mariadb://127.0.0.1:" + server.port() + "/?user=root&sslMode=disable");
  }

  /** Returns the latest position in a server's copy of the log. */
  private static long position(MariaDbServer server, String database) throws SQLException {
    try (Connection connection = connect(server);
        Statement statement = connection.createStatement();
        ResultSet result =
            statement.executeQuery("SELECT MAX(position) FROM " + database + ".head")) {
      result.next();
      return result.getLong(1);
    }
  }

  private static void awaitPosition(MariaDbServer server, String database, long position) {
    await().ignoreExceptions().until(() -> position(server, database) == position);
  }

  private static RevisionLog open(String database, MariaDbServer... hosts) throws LogException {
    StringBuilder all = new StringBuilder();
    for (MariaDbServer host : hosts) {
      all.append(all.isEmpty() ? "" : ",").append("127.0.0.1:").append(host.port());
    }
    return Server.open(all.toString(), database, Server.login("root", ""));
  }

  private static void appendWithin(Duration atMost, RevisionLog log, Batch batch) {
    await()
        .atMost(atMost)
        .ignoreExceptionsInstanceOf(LogException.Unavailable.class)
        .until(() -> {
          log.append(batch);
          return true;
        });
  }

  @Test
  void appendsGoToWritableHostBeforeAndAfterSwitchover() throws Exception {
    String database = "switched";
    try (RevisionLog log = open(database, second, first)) {
      Batches batches = new Batches(log.head());
      log.append(batches.next(batches.put("a", "1")));
      awaitPosition(second, database, batches.head().position());

      first.execute("SET GLOBAL read_only=1");
      second.execute("SET GLOBAL read_only=0");
      try {
        appendWithin(RECOVERY_TIME_MAX, log, batches.next(batches.put("b", "1")));

        assertThat(position(second, database)).isEqualTo(batches.head().position());
        assertThat(position(first, database)).isLessThan(batches.head().position());
      } finally {
        second.execute("SET GLOBAL read_only=1");
        first.execute("SET GLOBAL read_only=0");
      }
    }
  }

  /**
   * A socket that is bound but not listening refuses connections, and keeps other processes from
   * using its port.
   */
  @Test
  void unreachableHostIsSkipped() throws Exception {
    try (Socket down = new Socket()) {
      down.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      String hosts = "127.0.0.1:" + down.getLocalPort() + ",127.0.0.1:" + first.port();
      try (RevisionLog log = Server.open(hosts, "passed_over", Server.login("root", ""))) {
        Batches batches = new Batches(log.head());
        log.append(batches.next(batches.put("a", "1")));

        assertThat(log.head()).isEqualTo(batches.head());
      }
    }
  }

  /** The replica is promoted after it has received all writes, but before it has applied them. */
  @Test
  void promotedReplicaIsUnavailableUntilItCatchesUp() throws Exception {
    String database = "lagging";
    try (RevisionLog log = open(database, first, second)) {
      Batches batches = new Batches(log.head());
      awaitPosition(second, database, 1);
      second.execute("STOP SLAVE SQL_THREAD");
      log.append(batches.next(batches.put("a", "1")));
      log.append(batches.next(batches.put("b", "1")));

      first.execute("SET GLOBAL read_only=1");
      second.execute("SET GLOBAL read_only=0");
      try {
        Batch next = batches.next(batches.put("c", "1"));
        for (int i = 0; i < 10; i++) {
          assertThatThrownBy(log::head).isInstanceOf(LogException.Unavailable.class);
          assertThatThrownBy(() -> log.append(next)).isInstanceOf(LogException.Unavailable.class);
        }
        second.execute("START SLAVE SQL_THREAD");
        awaitPosition(second, database, next.expectedPosition());

        appendWithin(RECOVERY_TIME_MAX, log, next);
        assertThat(log.head()).isEqualTo(batches.head());
      } finally {
        second.execute("SET GLOBAL read_only=1");
        first.execute("SET GLOBAL read_only=0");
      }
    }
  }

  @Test
  void appendToUnresponsiveServerTimesOut() throws Exception {
    try (RevisionLog log = open("frozen", first)) {
      Batches batches = new Batches(log.head());
      Batch batch = batches.next(batches.put("a", "1"));
      first.hang();
      try {
        long began = System.nanoTime();
        assertThatThrownBy(() -> log.append(batch)).isInstanceOf(LogException.class);
        assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(RECOVERY_TIME_MAX);
      } finally {
        first.resume();
      }
      await()
          .ignoreExceptionsInstanceOf(LogException.class)
          .until(() -> {
            log.append(batch);
            return log.head().equals(batches.head());
          });
    }
  }
}
