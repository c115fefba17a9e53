package dev.rowan.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Browser;
import dev.rowan.it.Embedded;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.clients.Program;
import dev.rowan.net.tls.Authority;
import java.io.IOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code rowan console} against a server that requires a client certificate, as in a kubeadm
 * cluster.
 */
@Suite.Clients
class RemoteConsoleIT {
  private static final Pattern ADDRESS =
      Pattern.compile("http://127.0.0.1:[0-9]+/\\?token=[0-9a-f]+\\n");
  private static final String GREETING = "{\"key\": \"Z3JlZXRpbmc=\"}";

  @TempDir Path files;
  private Server server;
  private ServerProcess console;
  private URI address;

  @BeforeEach
  void start() {
    Authority authority = new Authority();
    Path ca = authority.writeRoot(files);
    List<Path> own = Authority.write(files, "server", authority.server());
    List<Path> user =
        Authority.write(files, "user", authority.client("healthcheck", "client.example"));
    String url = "https://127.0.0.1:" + Ports.free();
    server =
        Embedded.overSqlite(
            "--listen-client-urls=" + url,
            "--advertise-client-urls=" + url,
            "--cert-file=" + own.get(0),
            "--key-file=" + own.get(1),
            "--client-cert-auth",
            "--trusted-ca-file=" + ca,
            "--enable-grpc-gateway=false");
    List<String> access =
        List.of(
            "--endpoints=" + url,
            "--cacert=" + ca,
            "--cert=" + user.get(0),
            "--key=" + user.get(1));
    List<String> put =
        Stream.concat(access.stream(), Stream.of("put", "greeting", "hello")).toList();
    assertThat(Program.run(GoProgram.ETCDCTL, "", put).status()).isZero();
    console = Rowan.command(Stream.concat(Stream.of("console"), access.stream()).toList());
    await().atMost(Duration.ofMinutes(1)).until(() -> ADDRESS.matcher(console.log()).find());
    address =
        URI.create(
            ADDRESS.matcher(console.log()).results().findFirst().orElseThrow().group().strip());
  }

  @AfterEach
  void stop() {
    console.close();
    server.close();
  }

  @Test
  void browserWithoutClientCertificateCanViewStore() {
    try (Browser browser = Browser.open()) {
      browser.load(address.toString());
      browser.click("#views a[href^='#/keys']");
      browser.click("tbody .main a");

      await().untilAsserted(() -> assertThat(browser.text("pre")).contains("hello"));
      assertThat(browser.log()).isEmpty();

      server.running().stop();
      browser.click("#refresh");
      await()
          .untilAsserted(
              () -> assertThat(browser.text("main")).contains("The server is not responding."));
      server.running().startAgain();
      await().untilAsserted(() -> assertThat(browser.text("pre")).contains("hello"));

      browser.click("#brand");
      await()
          .untilAsserted(
              () -> assertThat(browser.text("#certificates")).contains("--cert-file expires in"));
    }
  }

  @Test
  void consoleLoginUrlIsSingleUseAndReadOnly() throws Exception {
    try (HttpClient invited =
            HttpClient.newBuilder()
                .cookieHandler(new CookieManager())
                .followRedirects(HttpClient.Redirect.NORMAL)
                .build();
        HttpClient other = HttpClient.newHttpClient()) {
      assertThat(get(other, address.resolve("/?token=guessed")).statusCode()).isEqualTo(403);
      URI page = get(invited, address).uri();
      URI range = page.resolve("../v3/kv/range");

      assertThat(get(other, address).body()).contains("already been used");
      assertThat(post(other, range, "same-origin").statusCode()).isEqualTo(403);
      assertThat(post(invited, address.resolve("/v3/kv/range"), "same-origin").statusCode())
          .isEqualTo(403);
      assertThat(post(invited, range, "same-site").statusCode()).isEqualTo(403);
      for (String write :
          List.of(
              "kv/deleterange",
              "kv/put",
              "kv/txn",
              "kv/compaction",
              "lease/grant",
              "maintenance/snapshot")) {
        assertThat(post(invited, page.resolve("../v3/" + write), "same-origin").body())
            .contains("is read-only");
      }
      assertThat(post(invited, range, "same-origin").body()).contains("aGVsbG8=");
    }
  }

  private static HttpResponse<String> get(HttpClient http, URI uri)
      throws IOException, InterruptedException {
    return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
  }

  /**
   * Sends a POST request as a browser would. {@code site} is the value of the Sec-Fetch-Site
   * header, such as {@code same-origin}.
   */
  private static HttpResponse<String> post(HttpClient http, URI uri, String site)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(uri)
            .header("Origin", "http://127.0.0.1:1")
            .header("Sec-Fetch-Site", site)
            .POST(HttpRequest.BodyPublishers.ofString(GREETING))
            .build();
    return http.send(request, HttpResponse.BodyHandlers.ofString());
  }
}
