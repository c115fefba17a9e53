package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.api.http.RawConnection;
import dev.rowan.embed.EmbeddedRowan;
import java.io.ByteArrayInputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the console's files are served to a browser. */
class ConsoleTest {
  @TempDir Path directory;
  private final HttpClient client = HttpClient.newHttpClient();
  private EmbeddedRowan server;

  @BeforeEach
  void start() throws Exception {
    server =
        SingleServer.start(
            directory,
            "--enable-console",
            "--host-whitelist=127.0.0.1",
            "--cors=https://pages.example");
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  @Test
  void pageHeadersForbidExternalResourcesAndFraming() throws Exception {
    HttpResponse<byte[]> page = get("/console/");

    assertThat(page.statusCode()).isEqualTo(200);
    assertThat(text(page)).startsWith("<!doctype html>").contains("src=\"main.js\"");
    assertThat(header(page, "Content-Type")).isEqualTo("text/html; charset=utf-8");
    assertThat(header(page, "Content-Security-Policy"))
        .contains(
            "default-src 'none'",
            "script-src 'self'",
            "frame-ancestors 'none'",
            "require-trusted-types-for 'script'")
        .doesNotContain("unsafe", "*", "http");
    assertThat(header(page, "X-Frame-Options")).isEqualTo("DENY");
    assertThat(header(page, "X-Content-Type-Options")).isEqualTo("nosniff");
    assertThat(header(page, "Referrer-Policy")).isEqualTo("no-referrer");
    assertThat(header(page, "Cache-Control")).isEqualTo("no-cache");
  }

  @Test
  void scriptsStylesAndImagesHaveCorrectContentTypes() throws Exception {
    assertThat(header(get("/console/main.js"), "Content-Type"))
        .isEqualTo("text/javascript; charset=utf-8");
    assertThat(header(get("/console/console.css"), "Content-Type"))
        .isEqualTo("text/css; charset=utf-8");
    assertThat(header(get("/console/rowan.svg"), "Content-Type")).isEqualTo("image/svg+xml");
    assertThat(header(get("/console/main.js"), "X-Content-Type-Options")).isEqualTo("nosniff");
  }

  @Test
  void fileIsCompressedOnlyIfClientAcceptsGzip() throws Exception {
    HttpResponse<byte[]> plain = get("/console/console.css", "Accept-Encoding", "br, gzip;q=0");
    HttpResponse<byte[]> compressed = get("/console/console.css", "Accept-Encoding", "br, gzip");

    assertThat(plain.headers().firstValue("Content-Encoding")).isEmpty();
    assertThat(header(compressed, "Content-Encoding")).isEqualTo("gzip");
    assertThat(header(compressed, "Vary")).isEqualTo("Accept-Encoding");
    assertThat(compressed.body()).hasSizeLessThan(plain.body().length / 2);
    try (var unzipped = new GZIPInputStream(new ByteArrayInputStream(compressed.body()))) {
      assertThat(unzipped.readAllBytes()).isEqualTo(plain.body());
    }
  }

  @Test
  void requestWithMatchingEtagReturnsNotModified() throws Exception {
    String tag = header(get("/console/main.js"), "ETag");
    String other = header(get("/console/main.js", "Accept-Encoding", "gzip"), "ETag");

    assertThat(get("/console/main.js", "If-None-Match", "\"x\", W/" + tag).statusCode())
        .isEqualTo(304);
    assertThat(get("/console/main.js", "If-None-Match", other).statusCode()).isEqualTo(200);
    String answer =
        raw("GET /console/main.js HTTP/1.1\r\nHost: 127.0.0.1\r\nIf-None-Match: " + tag);
    assertThat(answer).startsWith("HTTP/1.1 304 Not Modified\r\n").endsWith("\r\n\r\n");
  }

  @Test
  void headRequestReturnsOnlyHeaders() throws Exception {
    assertThat(raw("HEAD /console/ HTTP/1.1\r\nHost: 127.0.0.1"))
        .startsWith("HTTP/1.1 200 OK\r\n")
        .contains("\r\nETag: \"")
        .endsWith("\r\n\r\n");
  }

  /**
   * The redirect is relative, so that it also works behind a proxy that serves Rowan under a path
   * prefix.
   */
  @Test
  void pathWithoutTrailingSlashRedirectsToConsole() throws Exception {
    HttpResponse<byte[]> answer = get("/console");

    assertThat(answer.statusCode()).isEqualTo(301);
    assertThat(header(answer, "Location")).isEqualTo("console/");
  }

  @Test
  void unknownFilesAndUnsupportedMethodsAreRejected() throws Exception {
    assertThat(get("/console/nothing.js").statusCode()).isEqualTo(404);
    assertThat(get("/console/..%2fdev").statusCode()).isEqualTo(404);
    assertThat(get("/console/../Console.class").statusCode()).isEqualTo(404);
    assertThat(get("/consoles").statusCode()).isEqualTo(404);
    assertThat(raw("POST /console/ HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 0"))
        .startsWith("HTTP/1.1 405 ");
  }

  @Test
  void hostWhitelistAndCorsApplyToConsole() throws Exception {
    assertThat(raw("GET /console/ HTTP/1.1\r\nHost: evil.example")).startsWith("HTTP/1.1 421 ");
    assertThat(
            header(
                get("/console/", "Origin", "https://pages.example"), "Access-Control-Allow-Origin"))
        .isEqualTo("https://pages.example");
    assertThat(
            get("/console/", "Origin", "https://other.example")
                .headers()
                .firstValue("Access-Control-Allow-Origin"))
        .isEmpty();
  }

  @Test
  void consoleIsDisabledByDefault() throws Exception {
    server.close();
    server = SingleServer.start(directory);

    assertThat(get("/console/").statusCode()).isEqualTo(404);
    assertThat(get("/console").statusCode()).isEqualTo(404);
  }

  private static String text(HttpResponse<byte[]> answer) {
    return new String(answer.body(), StandardCharsets.UTF_8);
  }

  private static String header(HttpResponse<?> answer, String name) {
    return answer.headers().firstValue(name).orElseThrow();
  }

  private HttpResponse<byte[]> get(String path, String... headers) throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url() + path));
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    return client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
  }

  private String raw(String head) throws Exception {
    URI url = URI.create(url());
    try (var connection = new RawConnection(new InetSocketAddress(url.getHost(), url.getPort()))) {
      return connection.send(head + "\r\nConnection: close\r\n\r\n").readAll();
    }
  }

  private String url() {
    return server.clientUrl().toString();
  }
}
