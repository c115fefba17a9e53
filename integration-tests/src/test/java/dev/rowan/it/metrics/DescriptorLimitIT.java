package dev.rowan.it.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Exec;
import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Launcher;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.support.CloseStack;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Suite.Clients
final class DescriptorLimitIT {
  private static final int LIMIT = 500;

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

  @Test
  void connectionsAreRejectedBeforeFileDescriptorsRunOut(@TempDir Path directory) throws Exception {
    int port = Ports.free();
    List<String> flags =
        List.of(
            "--data-dir=" + directory.resolve("data"), "--listen-client-urls=" + Members.url(port));
    List<String> command = new ArrayList<>(List.of("prlimit", "--nofile=" + LIMIT));
    command.addAll(Launcher.command(List.of(), flags));
    try (ServerProcess server = ServerProcess.start(command, directory.resolve("log"));
        CloseStack sockets = new CloseStack()) {
      server.awaitReady();

      for (int i = 0; i < LIMIT; i++) {
        var _ = sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
      }

      await().until(() -> server.log().contains("too many connections"));
      assertThat(Path.of("/proc/" + server.pid() + "/fd").toFile().list())
          .hasSizeLessThan(LIMIT - 50);
    }
  }
}
