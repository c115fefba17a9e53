package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.api.http.RawConnection;
import dev.rowan.base.etcd.StartException;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.harness.Ports;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.config.UsageException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests two servers that listen on the same ports with {@code --socket-reuse-port}. */
final class SharedPortTest {
  /**
   * The number of test connections. If both servers were listening, the kernel would pass about
   * half of the connections to each.
   */
  private static final int CONNECTIONS = 20;

  private static final int ATTEMPT_MILLIS_MAX = 20_000;

  @TempDir Path directory;

  @Test
  void serverWaitingForItsDatabaseAcceptsNoConnections() throws Exception {
    int monitors = freePort();
    var stop = new CompletableFuture<Void>();
    try (Server serving = Server.start(config("--data-dir=" + directory, 0, monitors));
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      int clients = serving.clientUrls().getFirst().getPort();
      Future<Server> waiting;
      try (var database = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        String endpoint =
            "postgres://u@127.0.0.1:" + database.getLocalPort() + "/d?sslmode=disable";
        ServerConfig config = config("--endpoint=" + endpoint, clients, monitors);
        waiting = threads.submit(() -> Server.start(config, stop, Assertions::fail));
        database.setSoTimeout(ATTEMPT_MILLIS_MAX);
        database.accept().close();

        for (int i = 0; i < CONNECTIONS; i++) {
          assertThat(ready(clients)).startsWith("HTTP/1.1 200 ");
          assertThat(ready(monitors)).startsWith("HTTP/1.1 200 ");
        }
      } finally {
        stop.complete(null);
      }
      assertThatThrownBy(waiting::get).hasCauseInstanceOf(StartException.class);
    }
  }

  private static int freePort() {
    return Ports.free();
  }

  private static ServerConfig config(String instance, int clients, int monitors)
      throws UsageException {
    List<String> flags =
        List.of(
            instance,
            "--socket-reuse-port",
            "--listen-client-urls=http://127.0.0.1:" + clients,
            "--listen-metrics-urls=http://127.0.0.1:" + monitors);
    return ((Invocation.Serve) CommandLine.parse(flags, Map.of(), false)).config();
  }

  private static String ready(int port) throws IOException {
    try (var connection = new RawConnection(new InetSocketAddress(port))) {
      return connection
          .send("GET /readyz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
          .readAll();
    }
  }
}
