package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.server.ServerLogContract;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Suite;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests that need a dedicated server, which they restart or start with special settings. */
@Suite.Databases
final class MysqlRestartTest {
  private static RevisionLog open(MariaDbServer server) throws LogException {
    return Server.open("127.0.0.1:" + server.port(), "rowan", Server.login("root", ""));
  }

  @Test
  void logIsUnavailableWhileServerIsDownAndRecoversAfterRestart() throws Exception {
    try (MariaDbServer server = MariaDbServer.start();
        RevisionLog log = open(server)) {
      Batches batches = new Batches(log.head());
      log.append(batches.next(batches.put("a", "1")));
      Batch waiting = batches.next(batches.put("b", "1"));

      server.kill();
      assertThatThrownBy(log::head).isInstanceOf(LogException.Unavailable.class);
      // The outcome is unknown if the connection hadn't yet detected that the server was killed.
      assertThatThrownBy(() -> log.append(waiting))
          .isInstanceOfAny(LogException.Unavailable.class, LogException.UnknownOutcome.class);

      server.startAgain();
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .untilAsserted(() -> log.append(waiting));
      assertThat(log.head()).isEqualTo(batches.head());
    }
  }

  @Test
  void serverWithTooSmallMaxAllowedPacketIsRejected() {
    try (MariaDbServer server = MariaDbServer.start("--max-allowed-packet=1M")) {
      assertThatThrownBy(() -> open(server))
          .isInstanceOf(LogException.Unavailable.class)
          .hasMessageContaining("max_allowed_packet=1048576");
    }
  }

  @Test
  void rowLargerThanPacketIsRejectedAndNextBatchSucceeds() throws Exception {
    try (MariaDbServer server = MariaDbServer.start("--max-allowed-packet=4M");
        RevisionLog log = open(server)) {
      Batches batches = new Batches(log.head());
      Batch rejected = batches.next(batches.put("a", "1".repeat(5 << 20)));

      ServerLogContract.assertOnlyThisBatchIsRejected(log, rejected, "max_allowed_packet");
    }
  }

  @Test
  void statementBasedBinlogIsRejected() {
    try (MariaDbServer server =
        MariaDbServer.start("--log-bin", "--server-id=1", "--binlog-format=STATEMENT")) {
      assertThatThrownBy(() -> open(server))
          .isInstanceOf(LogException.Unavailable.class)
          .hasMessageContaining("binlog_format=STATEMENT");
    }
  }
}
