package dev.rowan.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.embed.EmbeddedRowan;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that /metrics, which requires no login, doesn't expose the keys of other tenants. */
class MetricsPrefixesTest {
  private static final Pattern LABEL = Pattern.compile("resource=\"([^\"]*)\"");

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--name=default                        | /registry/pods/ other",
        "--metrics-key-prefixes=               | other",
        "--metrics-key-prefixes=/acme/,/absent | /acme/ other",
        "--metrics-key-prefixes=*              | /registry/pods/ /acme/ globex/"
      })
  void metricsExposeOnlyListedPrefixesWhenAuthIsEnabled(String flag, String named)
      throws Exception {
    try (EmbeddedRowan server = SingleServer.start(directory, flag, "--bcrypt-cost=4");
        HttpClient client = HttpClient.newHttpClient()) {
      for (String key : List.of("/registry/pods/a/b", "/acme/a", "globex/a")) {
        String encoded = Base64.getEncoder().encodeToString(key.getBytes(UTF_8));
        call(client, server, "/v3/kv/put", "{\"key\":\"" + encoded + "\"}");
      }
      assertThat(labels(client, server)).containsOnly("/registry/pods/", "/acme/", "globex/");

      call(client, server, "/v3/auth/user/add", "{\"name\":\"root\",\"password\":\"secret\"}");
      call(client, server, "/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
      call(client, server, "/v3/auth/enable", "{}");

      assertThat(labels(client, server)).containsOnly(named.split(" "));
    }
  }

  private static List<String> labels(HttpClient client, EmbeddedRowan server) throws Exception {
    var request = HttpRequest.newBuilder(server.clientUrl().resolve("/metrics"));
    String page = client.send(request.build(), BodyHandlers.ofString()).body();
    return LABEL.matcher(page).results().map(found -> found.group(1)).toList();
  }

  private static void call(HttpClient client, EmbeddedRowan server, String path, String body)
      throws Exception {
    var request = HttpRequest.newBuilder(server.clientUrl().resolve(path));
    HttpResponse<String> answer =
        client.send(request.POST(BodyPublishers.ofString(body)).build(), BodyHandlers.ofString());
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
  }
}
