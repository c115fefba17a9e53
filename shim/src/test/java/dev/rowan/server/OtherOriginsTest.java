package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.api.http.RawConnection;
import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.harness.Ports;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which web origins may call the gateway (H-1). */
class OtherOriginsTest {
  private static final String OTHER = "Origin: https://other.example\r\n";

  private static final String OWN_NAME = "--advertise-client-urls=http://rowan.example:2379";

  private static EmbeddedRowan serverWithCors;

  @TempDir Path directory;

  @BeforeAll
  static void start(@TempDir Path shared) throws Exception {
    serverWithCors = SingleServer.start(shared, "--cors=https://Pages.example:443", OWN_NAME);
  }

  @AfterAll
  static void stop() {
    serverWithCors.close();
  }

  @ParameterizedTest
  @CsvSource({
    // The columns are the origin, the Sec-Fetch-Site header, and whether the call is allowed.
    ",, true",
    "http://rowan.example:2379,, true",
    "http://rowan.example:2379, same-origin, true",
    "https://rowan.example:2379,, true",
    "https://proxy.example, same-origin, true",
    "https://pages.example, cross-site, true",
    "https://pages.example,, true",
    "https://other.example,, false",
    "https://other.example, cross-site, false",
    "http://pages.example, cross-site, false",
    "https://pages.example.other.example,, false",
    "http://rowan.example:8080,, false",
    "http://rowan.example:8080, same-site, false",
    "http://rowan.example,, false",
    "http://rowan.example:2379, cross-site, false",
    "null,, false",
    "'',, false"
  })
  void callsAndUpgradesNeedAnAllowedOrigin(String origin, String site, boolean allowed)
      throws Exception {
    String headers =
        (origin == null ? "" : "Origin: " + origin + "\r\n")
            + (site == null ? "" : "Sec-Fetch-Site: " + site + "\r\n");

    for (String path : new String[] {"/v3/kv/range", "/v3beta/kv/range", "/%763/kv/range"}) {
      assertThat(post(serverWithCors, path, headers)).contains(allowed ? " 200 " : " 403 ");
      assertThat(upgrade(serverWithCors, path, headers)).contains(allowed ? " 101 " : " 403 ");
    }
  }

  @ParameterizedTest
  @CsvSource({
    // The columns are a flag, the Host header, another header, and the expected status.
    "--name=default, rebound.example, Origin: http://rebound.example, 421",
    "--name=default, rebound.example, User-Agent: Mozilla/5.0, 421",
    "--name=default, localhost.rebound.example, Sec-Fetch-Site: same-origin, 421",
    "--name=default, rebound.example, User-Agent: curl/8, 200",
    "--name=default, LocalHost:2379, Origin: http://localhost:2379, 200",
    "--name=default, 127.0.0.1, Origin: http://127.0.0.1, 200",
    "--name=default, [::1]:2379, Origin: http://[::1]:2379, 200",
    "--cors=https://proxy.example, proxy.example, User-Agent: Mozilla/5.0, 200",
    "--host-whitelist=*, rebound.example, Origin: http://rebound.example, 200"
  })
  void browserReachesLoopbackOnlyUnderTheServersOwnNames(
      String flag, String host, String header, int status) throws Exception {
    URI metrics = URI.create("http://127.0.0.1:" + Ports.free());
    String headers = " HTTP/1.1\r\nHost: " + host + "\r\n" + header + "\r\n";
    try (EmbeddedRowan server =
        SingleServer.start(directory, flag, "--listen-metrics-urls=" + metrics)) {
      assertThat(
              send(
                  server.clientUrl(),
                  "POST /v3/maintenance/status" + headers + "Content-Length: 2\r\n\r\n{}"))
          .contains(" " + status + " ");
      assertThat(send(metrics, "GET /metrics" + headers + "\r\n")).contains(" " + status + " ");
    }
  }

  @ParameterizedTest
  @CsvSource({"--name=default, 403", "--cors=, 403", "--cors=*, 200"})
  void otherOriginsAreRejectedUnlessCorsAllowsThem(String flag, int status) throws Exception {
    try (EmbeddedRowan server = SingleServer.start(directory, OWN_NAME, flag)) {
      assertThat(post(server, "/v3/kv/range", OTHER)).contains(" " + status + " ");
      assertThat(send(server, "GET /metrics", OTHER + "\r\n").contains("allow-origin"))
          .isEqualTo(status == 200);
    }
  }

  private static String post(EmbeddedRowan server, String path, String headers) throws Exception {
    return send(server, "POST " + path, headers + "Content-Length: 14\r\n\r\n{\"key\":\"YQ==\"}");
  }

  private static String upgrade(EmbeddedRowan server, String path, String headers)
      throws Exception {
    return send(
        server,
        "GET " + path,
        headers
            + "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n\r\n");
  }

  /** Sends a request and returns the status line and headers of the response. */
  private static String send(EmbeddedRowan server, String line, String rest) throws Exception {
    return send(server.clientUrl(), line + " HTTP/1.1\r\nHost: rowan.example:2379\r\n" + rest);
  }

  private static String send(URI url, String request) throws Exception {
    try (var connection = new RawConnection(new InetSocketAddress(url.getHost(), url.getPort()))) {
      return connection.send(request).readUntil("\r\n\r\n");
    }
  }
}
