package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.embed.EmbeddedRowan;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the member list contains peer URLs, which some tools use to identify etcd members
 * (CL-1).
 */
class PeerUrlsTest {
  @TempDir Path directory;

  private String members(String... flags) throws Exception {
    try (EmbeddedRowan server = SingleServer.start(directory, flags);
        HttpClient client = HttpClient.newHttpClient()) {
      URI list = server.clientUrl().resolve("/v3/cluster/member/list");
      HttpRequest request =
          HttpRequest.newBuilder(list).POST(HttpRequest.BodyPublishers.ofString("{}")).build();
      return client.send(request, BodyHandlers.ofString()).body();
    }
  }

  @Test
  void singleServerListsSamePeerUrlsAsEtcd() throws Exception {
    assertThat(members()).contains("\"peerURLs\":[\"http://localhost:2380\"]");
    assertThat(members("--initial-advertise-peer-urls=http://10.0.0.1:2380,http://10.0.0.2:2380"))
        .contains("\"peerURLs\":[\"http://10.0.0.1:2380\",\"http://10.0.0.2:2380\"]");
  }
}
