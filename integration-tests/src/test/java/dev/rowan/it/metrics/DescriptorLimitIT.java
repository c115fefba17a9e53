package dev.rowan.it.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Exec;
import dev.rowan.harness.Suite;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;

@Suite.Clients
final class DescriptorLimitIT {
  @Test
  void metricsAreServedOnOpenConnectionWithoutFreeFileDescriptors() throws Exception {
    try (Server server = Rowan.overSqlite();
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpRequest scrape =
          HttpRequest.newBuilder(URI.create(Members.url(server.port()) + "/metrics")).build();
      assertThat(http.send(scrape, HttpResponse.BodyHandlers.ofString()).body())
          .contains("process_open_fds", "os_fd_used");

      var _ = Exec.output("prlimit", "--pid=" + server.process().pid(), "--nofile=3:");

      assertThat(http.send(scrape, HttpResponse.BodyHandlers.ofString()).body())
          .contains("etcd_server_has_leader 1");
      var _ = Exec.output("prlimit", "--pid=" + server.process().pid(), "--nofile=1024:");
    }
  }
}
