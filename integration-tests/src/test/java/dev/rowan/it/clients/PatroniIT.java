package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Exec;
import dev.rowan.harness.Patroni;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs a real Patroni by docs/systems/patroni.md, and prints what it logs. */
@Suite.Clients
final class PatroniIT {
  private static final String ROUND = "no action. I am (a), the leader with the lock";

  private final String endpoint = PostgresServer.shared().newDatabase();
  private final Path files = Server.newDirectory("patroni-tls");

  private ServerProcess patroni;
  private int printedLines;

  private Server instance(String name) {
    String url = "https://127.0.0.1:" + Ports.free();
    Server server =
        Rowan.over(
            endpoint,
            "--name=" + name,
            "--auto-compaction-retention=1h",
            "--listen-client-urls=" + url,
            "--advertise-client-urls=" + url,
            "--cert-file=" + files.resolve("server.crt"),
            "--key-file=" + files.resolve("server.key"),
            "--trusted-ca-file=" + files.resolve("ca.crt"));
    int port = URI.create(url).getPort();
    return new Server(name, server.process(), port, server.directory());
  }

  /** Returns the first code block of a page of the manual. */
  private static String block(String page, String language) throws IOException {
    Matcher block =
        Pattern.compile("(?s)```" + language + "\n(.*?)```")
            .matcher(Files.readString(Path.of("../docs", page)));
    assertThat(block.find()).isTrue();
    return block.group(1);
  }

  @BeforeEach
  void createCertificates() throws IOException {
    Exec.output(
        new ProcessBuilder("bash", "-ec", block("start.md", "sh")).directory(files.toFile()));
  }

  private String recipe(Path directory, Server first) throws IOException {
    for (String name : List.of("ca.crt", "client.crt", "client.key")) {
      Files.copy(files.resolve(name), directory.resolve(name));
    }
    return block("systems/patroni.md", "yaml")
        .replace("10.0.0.1:2379", "127.0.0.1:" + first.port())
        .replace("/etc/patroni", directory.toString());
  }

  @Test
  void primaryIsNeverDemotedWhileInstancesStopAndStart() throws IOException {
    try (Server a = instance("a");
        Server b = instance("b");
        Patroni host = new Patroni()) {
      patroni = host.start(recipe(host.directory(), a));
      step("a and b are serving", () -> {});

      // The pause moves Patroni to the instance that started last.
      step("pause a", a.process()::suspend);
      step("resume a", a.process()::resume);
      step("stop b", () -> assertThat(b.process().terminate()).isZero());
      step("start b", b.process()::startAgain);
      step("kill a", a.process()::kill);
      step("start a", a.process()::startAgain);
      step("stop b", () -> assertThat(b.process().terminate()).isZero());
    }
  }

  /** Runs an action, and waits until Patroni has renewed its lock three times. */
  private void step(String name, Runnable action) {
    action.run();
    long before = rounds();
    await().until(() -> rounds() >= before + 3 || patroni.log().contains("demot"));

    List<String> lines = patroni.log().lines().toList();
    System.out.println("== " + name);
    lines.stream()
        .skip(printedLines)
        .filter(line -> line.matches("\\S+ \\S+ (INFO|WARNING|ERROR): .*"))
        .forEach(System.out::println);
    printedLines = lines.size();
    assertThat(patroni.log()).doesNotContainIgnoringCase("demot").doesNotContain("Old known term");
  }

  private long rounds() {
    return patroni.log().lines().filter(line -> line.endsWith(ROUND)).count();
  }
}
