package dev.rowan.it.linearizability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.Flow;
import dev.rowan.harness.Flow.Mode;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a leading instance whose link to the database carries heartbeats, but no large rows. */
@Suite.Databases
final class StuckLeaderIT {
  private static final Duration WAIT_MAX = Duration.ofMinutes(2);

  @TempDir Path archive;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void healthyInstanceTakesOverTheBackup(boolean postgres) {
    var route = new Route();
    try (DatabaseServer database = postgres ? PostgresServer.start() : MariaDbServer.start();
        TcpProxy proxy = TcpProxy.to(database.port(), route)) {
      String endpoint = database.newDatabase();
      String behind = endpoint.replace(":" + database.port() + "/", ":" + proxy.port() + "/");
      String[] flags = {"--backup-url=file://" + archive, "--backup-interval=1s"};
      try (Server stuck = Rowan.over(behind, flags);
          Server healthy = Rowan.over(endpoint, flags);
          Client client = healthy.client()) {
        putAndAwaitBackup(client, "small");
        assertThat(stuck.isLeader()).isTrue();

        route.responses().set(Mode.HOLD_LARGE);
        putAndAwaitBackup(client, "x".repeat(20 * Flow.LARGE_BYTES));

        route.responses().set(Mode.PASS);
        try (Client recovered = stuck.client()) {
          await()
              .atMost(WAIT_MAX)
              .ignoreException(StatusRuntimeException.class)
              .untilAsserted(() -> recovered.kv().range(Requests.all().build()));
          putAndAwaitBackup(recovered, "later");
        }
        assertThat(healthy.isLeader()).isTrue();
      } finally {
        route.restore();
      }
    }
  }

  private void putAndAwaitBackup(Client client, String value) {
    long revision = client.kv().put(Requests.put("key", value).build()).getHeader().getRevision();
    await()
        .atMost(WAIT_MAX)
        .untilAsserted(() ->
            assertThat(Embedded.command(List.of("backup", "verify", "file://" + archive)).output())
                .containsPattern("ok from .*\\(revision " + revision + "\\)"));
  }
}
