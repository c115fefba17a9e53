package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.net.tls.Authority;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the HTTP pages and the JSON gateway over HTTP/2, which reverse proxies, browsers and .NET
 * use (H-1).
 */
class Http2Test {
  @TempDir Path directory;
  private HttpClient client;
  private EmbeddedRowan server;

  @BeforeEach
  void start() throws Exception {
    Authority authority = new Authority();
    List<Path> pair = Authority.write(directory, "server", authority.server());
    List<String> flags =
        List.of(
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=https://127.0.0.1:0",
            "--cert-file=" + pair.get(0),
            "--key-file=" + pair.get(1),
            "--unsafe-no-fsync");
    server = EmbeddedRowan.start(flags.toArray(String[]::new));
    client = HttpClient.newBuilder().sslContext(authority.clientContext(null)).build();
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(server.clientUrl() + path));
  }

  private HttpRequest post(String path, String json) {
    return request(path).POST(HttpRequest.BodyPublishers.ofString(json)).build();
  }

  private String answer(HttpRequest request, int status) throws Exception {
    HttpResponse<String> answer = client.send(request, HttpResponse.BodyHandlers.ofString());

    assertThat(answer.version()).isEqualTo(HttpClient.Version.HTTP_2);
    assertThat(answer.statusCode()).isEqualTo(status);
    return answer.body();
  }

  @Test
  void pagesAndJsonAreServed() throws Exception {
    assertThat(answer(request("/health").build(), 200)).contains("\"health\":\"true\"");
    assertThat(answer(request("/nothing").build(), 404)).isEqualTo("404 page not found\n");
    assertThat(answer(post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}"), 200))
        .contains("\"revision\":\"2\"");
    assertThat(answer(post("/v3/kv/range", "{\"key\":\"YQ==\"}"), 200)).contains("\"Yg==\"");
    assertThat(answer(post("/v3/kv/put", ""), 400)).contains("etcdserver: key is not provided");
  }

  @Test
  void headResponseHasNoBody() throws Exception {
    assertThat(answer(request("/health").HEAD().build(), 405)).isEmpty();
    assertThat(answer(request("/health").build(), 200)).isNotEmpty();
  }

  /** The bodies are larger than the stream's flow-control window, in both directions. */
  @Test
  void largeBodiesAreTransferredCompletely() throws Exception {
    String value = Base64.getEncoder().encodeToString(new byte[1_500_000]);

    answer(post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"" + value + "\"}"), 200);

    assertThat(answer(post("/v3/kv/range", "{\"key\":\"YQ==\"}"), 200)).contains(value);
    assertThat(
            answer(
                post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"" + value + value + "\"}"), 429))
        .contains("grpc: received message larger than max");
  }

  @Test
  void watchStreamRunsConcurrentlyWithOtherRequests() throws Exception {
    HttpResponse<InputStream> watch =
        client.send(
            post("/v3/watch", "{\"create_request\":{\"key\":\"YQ==\"}}"),
            HttpResponse.BodyHandlers.ofInputStream());
    try (var lines =
        new BufferedReader(new InputStreamReader(watch.body(), StandardCharsets.UTF_8))) {
      assertThat(lines.readLine()).contains("\"created\":true");
      for (int i = 0; i < 3; i++) {
        answer(post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}"), 200);

        assertThat(lines.readLine()).contains("\"version\":\"" + (i + 1) + "\"");
      }
    }
  }
}
