package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Exec;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcdctl;
import dev.rowan.it.Launcher;
import dev.rowan.net.tls.Authority;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs Rowan's commands against a server that listens only on Unix sockets. */
@Suite.Clients
final class UnixSocketCommandsIT {
  @TempDir Path directory;

  private String url(String scheme, String file) {
    return scheme + "://" + directory.resolve(file);
  }

  private ServerProcess start(String... flags) {
    List<String> all =
        Stream.concat(Stream.of("--data-dir=" + directory.resolve("data")), Stream.of(flags))
            .toList();
    return ServerProcess.start(Launcher.command(List.of(), all), directory.resolve("log"));
  }

  private static String etcdctl(String... arguments) {
    return Exec.output(
        Etcdctl.prepare(new ProcessBuilder("sh", "-c", "etcdctl " + String.join(" ", arguments))));
  }

  @Test
  void deletedKeyIsRestoredAndImportedThroughTheSocket() {
    String url = url("unix", "kine.sock:2379");
    String endpoints = "--endpoints=" + url;
    try (ServerProcess server = start("--listen-client-urls=" + url)) {
      server.awaitReady();
      var _ = etcdctl(endpoints, "put greeting hello");
      var _ = etcdctl(endpoints, "del greeting");

      assertThat(Embedded.output("status", "--cluster", endpoints)).contains("No problems found.");
      assertThat(Embedded.output("deleted", "greeting", endpoints)).contains("greeting");
      var _ = Embedded.output("undelete", "greeting", "--write", endpoints);
      assertThat(etcdctl(endpoints, "get greeting")).contains("hello");

      String copy = "--data-dir=" + directory.resolve("copy");
      var _ = Embedded.output("import", "--from=" + url, copy);
      assertThat(Embedded.output("show", "greeting", copy)).contains("hello");
    }
  }

  @Test
  void certificateMustContainTheSocketsFileNameAsForEtcdctl() {
    Authority authority = new Authority();
    List<Path> files = Authority.write(directory, "server", authority.server());
    String ca = "--cacert=" + authority.writeRoot(directory);
    String named = url("unixs", "localhost:2379");
    String other = url("unixs", "other.sock");
    try (ServerProcess server =
        start(
            "--listen-client-urls=" + named + "," + other,
            "--cert-file=" + files.get(0),
            "--key-file=" + files.get(1))) {
      server.awaitReady();

      for (String url : List.of(named, url("unix", "localhost:2379"))) {
        var _ = etcdctl("--endpoints=" + url, ca, "put greeting hello");
        assertThat(Embedded.output("show", "greeting", "--endpoints=" + url, ca)).contains("hello");
      }
      assertThat(etcdctl("--endpoints=" + other, ca, "get greeting 2>&1 || true"))
          .doesNotContain("hello");
      assertThat(Embedded.failure("status", "--endpoints=" + other, ca)).contains("Check --cacert");
      assertThat(Embedded.failure("status", "--endpoints=" + named)).contains("Check --cacert");
    }
  }

  @Test
  void missingSocketIsReportedWithItsNextStep() {
    assertThat(Embedded.failure("status", "--endpoints=" + url("unix", "none")))
        .contains("No such file", "as root or as the server's user");
  }

  @ParameterizedTest
  @ValueSource(strings = {"unix://", "unix:///a?b", "unix:///a b", "unix:///a%00"})
  void malformedUrlIsRejected(String url) {
    assertThat(Embedded.command(List.of("status", "--endpoints=" + url)).output())
        .contains("--endpoints must have the form", "unix:///path");
  }
}
