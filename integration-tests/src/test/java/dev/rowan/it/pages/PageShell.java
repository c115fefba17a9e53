package dev.rowan.it.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Ports;
import dev.rowan.it.Etcdctl;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Launcher;
import dev.rowan.it.Server;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A shell that runs the commands from a documentation page. Its working directory is new and
 * contains {@code ./rowan}, and both that script and etcd's tools are on its path. Ports in the
 * commands are replaced with free ports, or with the test server's port if the page assumes a
 * running server. Not thread-safe.
 */
final class PageShell implements AutoCloseable {
  private static final String CLIENT_PORT = "2379";
  private static final Pattern ADDRESS = Pattern.compile("127\\.0\\.0\\.1:(\\d+)");

  /** The script's preamble, which kills any remaining background processes when the shell exits. */
  private static final String PREAMBLE = "trap 'kill -9 $(jobs -p) 2>/dev/null' EXIT\nset -eu\n";

  private static final String DONE = "every command was run";
  private static final Duration ALL_MAX = Duration.ofMinutes(5);

  private final Path directory;
  private final Map<String, Integer> ports = new HashMap<>();
  private @Nullable Process shell;

  /** Creates a shell for a page that starts its own servers. */
  PageShell(String name) throws IOException {
    directory = Server.newDirectory("page-" + name);
    Files.createSymbolicLink(directory.resolve("rowan"), Launcher.script());
  }

  /** Creates a shell for a page whose commands connect to an already running server. */
  PageShell(String name, Server server) throws IOException {
    this(name);
    ports.put(CLIENT_PORT, server.port());
  }

  Path directory() {
    return directory;
  }

  /** Runs the commands and returns their output. Fails the test if any command fails. */
  String run(String commands) throws IOException, InterruptedException {
    Path output = directory.resolve("log");
    String clients = "127.0.0.1:" + port(CLIENT_PORT);
    ProcessBuilder builder =
        new ProcessBuilder(
                "sh",
                "-c",
                PREAMBLE + withLocalPorts(commands) + "\necho " + DONE + "\nread end_of_the_test")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    assertThat(GoBinaries.path(GoProgram.ETCDUTL))
        .hasParent(GoBinaries.path(GoProgram.ETCDCTL).getParent());
    Map<String, String> environment = Etcdctl.prepare(builder).environment();
    environment.put("PATH", directory + ":" + environment.get("PATH"));
    environment.put("ETCDCTL_ENDPOINTS", clients);
    // When ./rowan is run without flags, these variables make it listen on the test's client port
    // instead of the default one.
    environment.put("ETCD_LISTEN_CLIENT_URLS", "http://" + clients);
    environment.put("ETCD_ADVERTISE_CLIENT_URLS", "http://" + clients);
    shell = builder.start();
    long deadline = System.nanoTime() + ALL_MAX.toNanos();
    while (shell.isAlive() && !Files.readString(output).contains(DONE)) {
      assertThat(System.nanoTime()).as(() -> read(output)).isLessThan(deadline);
      var _ = shell.waitFor(100, TimeUnit.MILLISECONDS);
    }
    String printed = read(output);
    assertThat(printed).contains(DONE);
    return printed.substring(0, printed.indexOf(DONE));
  }

  private String withLocalPorts(String commands) {
    return ADDRESS
        .matcher(commands)
        .replaceAll(address -> Matcher.quoteReplacement("127.0.0.1:" + port(address.group(1))));
  }

  private int port(String documented) {
    return ports.computeIfAbsent(documented, known -> Ports.free());
  }

  private static String read(Path output) {
    try {
      return Files.readString(output);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    if (shell != null) {
      shell.descendants().forEach(ProcessHandle::destroyForcibly);
      shell.destroyForcibly();
    }
  }
}
