package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import org.junit.jupiter.api.Test;

/** Tests restarting the server while a log is open. */
@Suite.Ci
final class PostgresRestartTest {
  @Test
  void logIsUnavailableWhileServerIsDownAndRecoversAfterRestart() throws Exception {
    try (PostgresServer server = PostgresServer.start();
        RevisionLog log = Server.open("localhost:" + server.port(), "rowan", Server.login())) {
      Batches batches = new Batches(log.head());
      log.append(batches.next(batches.put("a", "1")));
      Batch waiting = batches.next(batches.put("b", "1"));

      server.stop();
      assertThatThrownBy(log::head)
          .isInstanceOf(LogException.Unavailable.class)
          .hasMessageNotContaining("postgres:postgres");
      // The outcome is unknown if the connection hasn't yet detected that the server stopped.
      assertThatThrownBy(() -> log.append(waiting))
          .isInstanceOfAny(LogException.Unavailable.class, LogException.UnknownOutcome.class);

      server.startAgain();
      // The first attempts may get a broken connection, or no connection while the pool backs off.
      await().ignoreExceptions().untilAsserted(() -> log.append(waiting));
      assertThat(log.head()).isEqualTo(batches.head());
    }
  }
}
