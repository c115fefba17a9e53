package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.it.GoProgram;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests a real kube-apiserver that uses Rowan as its only store. */
abstract class KubernetesContract {
  /** The time allowed for kube-apiserver to start and for kubecheck to create its first objects. */
  private static final Duration READY_MAX = Duration.ofMinutes(5);

  /**
   * kube-apiserver's watch cache keeps events for 15 s longer than its request timeout. With the
   * default, a watch from before a slow restart would fail on any store.
   */
  static final String LONG_WATCH_HISTORY = "--request-timeout=15m";

  /** Starts a server with an empty store. */
  abstract Server start();

  KubeApiserver startApiserver(Server store) throws IOException {
    return KubeApiserver.start(GoProgram.KUBE_APISERVER, store, LONG_WATCH_HISTORY);
  }

  boolean shouldStreamLists() {
    return true;
  }

  @Test
  void kubeApiserverKeepsWorkingWhenRowanIsKilledAndRestarted() throws IOException {
    try (Server server = start();
        KubeApiserver apiserver = startApiserver(server)) {
      assertOk(apiserver.check("basics", "-event-ttl", KubeApiserver.EVENT_TTL));
      assertOk(watchAcrossRestart(server, apiserver));
      assertThat(apiserver.process().isAlive()).isTrue();
      assertThat(streamsLists(server)).isEqualTo(shouldStreamLists());
    }
  }

  private static boolean streamsLists(Server server) {
    return Scrape.of(server.port()).series().entrySet().stream()
        .filter(series -> series.getKey().startsWith("grpc_server_started_total"))
        .filter(series -> series.getKey().contains("\"RangeStream\""))
        .anyMatch(series -> series.getValue() > 0);
  }

  private static Program watchAcrossRestart(Server server, KubeApiserver apiserver)
      throws IOException {
    Path ready = apiserver.directory().resolve("ready");
    Path go = apiserver.directory().resolve("go");
    CompletableFuture<Program> check =
        CompletableFuture.supplyAsync(() ->
            apiserver.check(
                "watch-through-restart",
                "-ready-file",
                ready.toString(),
                "-go-file",
                go.toString()));
    await().atMost(READY_MAX).until(() -> Files.exists(ready) || check.isDone());
    server.killAndStartAgain();
    Files.createFile(go);
    return check.join();
  }

  private static void assertOk(Program check) {
    assertThat(check.status()).as(check.output()).isZero();
  }
}
