package dev.rowan.it.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.DebianPackages;
import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Server;
import dev.rowan.it.WatchSession;
import dev.rowan.it.clients.Program;
import dev.rowan.it.conformance.Requests;
import dev.rowan.net.tls.Authority;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests Rowan behind a reverse proxy that forwards everything as HTTP/2 over TLS, as HAProxy, Envoy
 * and Traefik do (H-1). Requests from several clients then share one connection to Rowan.
 */
@Suite.Clients
final class ReverseProxyIT {
  private final Authority authority = new Authority();
  private final Path directory = Server.newDirectory("haproxy");
  private final Path root = authority.writeRoot(directory);
  private final int port = Ports.free();
  private final int statistics = Ports.free();
  private final List<AutoCloseable> started = new ArrayList<>();
  private final String url = "https://127.0.0.1:" + port;

  @BeforeEach
  void start() throws Exception {
    List<String> command = new ArrayList<>(DebianPackages.program("haproxy", "/usr/sbin/haproxy"));
    List<Path> pair = Authority.write(directory, "server", authority.server());
    Path both =
        Files.writeString(
            directory.resolve("both.pem"),
            Files.readString(pair.getFirst()) + Files.readString(pair.getLast()));
    int behind = Ports.free();
    started.add(
        Embedded.overSqlite(
            "--listen-client-urls=https://127.0.0.1:" + behind,
            "--advertise-client-urls=" + url,
            "--cert-file=" + both,
            "--key-file=" + both));
    String configuration =
        """
        global
          nbthread 1
        defaults
          mode http
          timeout connect 30s
          timeout client 5m
          timeout server 5m
        frontend clients
          bind 127.0.0.1:%d ssl crt %s alpn h2,http/1.1
          default_backend rowan
        backend rowan
          http-reuse always
          server one 127.0.0.1:%d ssl verify required ca-file %s alpn h2 pool-purge-delay 1h
        frontend statistics
          bind 127.0.0.1:%d
          stats enable
          stats uri /
        """
            .formatted(port, both, behind, root, statistics);
    Path file = Files.writeString(directory.resolve("haproxy.cfg"), configuration);
    command.addAll(List.of("-db", "-f", file.toString()));
    ServerProcess proxy = ServerProcess.start(command, directory.resolve("log"));
    started.add(proxy);
    await()
        .atMost(Duration.ofSeconds(60))
        .failFast("HAProxy ended", () -> !proxy.isAlive())
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> !connections().isEmpty());
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : started.reversed()) {
      each.close();
    }
  }

  @Test
  void grpcJsonAndHealthRequestsShareOneProxyConnection() throws Exception {
    Client client =
        new Client(
            NettyChannelBuilder.forAddress("127.0.0.1", port)
                .sslContext(GrpcSslContexts.forClient().trustManager(root.toFile()).build())
                .build());
    try (client;
        WatchSession watch = client.watch();
        HttpClient http =
            HttpClient.newBuilder().sslContext(authority.clientContext(null)).build()) {
      watch.create(Requests.watch("a"));
      assertThat(watch.response().getCreated()).isTrue();

      assertThat(etcdctl("put", "a", "b")).isEqualTo(new Program(0, "OK\n"));
      assertThat(watch.response().getEvents(0).getKv().getValue()).isEqualTo(Requests.bytes("b"));
      assertThat(etcdctl("lock", "mutex", "echo", "held")).isEqualTo(new Program(0, "held\n"));
      HttpRequest range =
          HttpRequest.newBuilder(URI.create(url + "/v3/kv/range"))
              .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\"}"))
              .build();
      assertThat(http.send(range, BodyHandlers.ofString()).body()).contains("\"value\":\"Yg==\"");
      HttpRequest health = HttpRequest.newBuilder(URI.create(url + "/health")).build();
      assertThat(http.send(health, BodyHandlers.ofString()).body()).contains("\"health\":\"true\"");
    }

    assertThat(connections()).isEqualTo("1");
  }

  private Program etcdctl(String... arguments) {
    List<String> all = new ArrayList<>(List.of("--endpoints=" + url, "--cacert=" + root));
    all.addAll(List.of(arguments));
    return Program.run(GoProgram.ETCDCTL, "", all);
  }

  /**
   * Returns the number of connections that the proxy has opened to Rowan, according to its
   * statistics page.
   */
  private String connections() throws IOException, InterruptedException {
    HttpRequest table =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + statistics + "/;csv")).build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      List<String> lines = http.send(table, BodyHandlers.ofString()).body().lines().toList();
      int column = List.of(lines.getFirst().split(",", -1)).indexOf("connect");
      return lines.stream()
          .filter(line -> line.startsWith("rowan,one,"))
          .map(line -> line.split(",", -1)[column])
          .findFirst()
          .orElseThrow();
    }
  }
}
