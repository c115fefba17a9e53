package dev.rowan.it.runbooks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.it.Launcher;
import dev.rowan.it.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Simulates one of the hosts in the runbooks. It runs Rowan as the systemd unit does: with the
 * unit's command and working directory, and with the variables from the unit's environment file.
 * Not thread-safe.
 */
final class Machine implements AutoCloseable {
  private static final Path UNIT = Path.of("../packaging/src/main/dist/systemd/rowan.service");
  private static final Pattern ADDRESS = Pattern.compile("10\\.0\\.0\\.\\d+:\\d+");

  /** Maps each address in the runbook page to the local port that stands in for it. */
  private static final Map<String, Integer> PORTS = new HashMap<>();

  private final String name;
  private final Path dir = Server.newDirectory("runbook");
  private final Path credentials;
  private final Map<String, String> variables = new LinkedHashMap<>();
  private String ip;
  private @Nullable ServerProcess process;

  Machine(String name, String ip, Path credentials) {
    this.name = name;
    this.ip = ip;
    this.credentials = credentials;
  }

  String name() {
    return name;
  }

  void moveTo(String newIp) {
    ip = newIp;
  }

  Path data() {
    return Path.of(localize("DATA"));
  }

  /**
   * Fills in the runbook's placeholders, and replaces its addresses and directories with local
   * ones.
   */
  String localize(String text) {
    String filled =
        text.replaceAll("\\bNAME\\b", name)
            .replaceAll("\\bIP\\b", ip)
            .replaceAll("\\bDATA\\b", "/var/lib/rowan/default.rowan")
            .replace("/var/lib/rowan", dir.resolve("rowan").toString())
            .replace("/run/credentials/rowan.service", credentials.toString())
            .replace("/opt/rowan/bin/rowan", Launcher.script().toString());
    return ADDRESS.matcher(filled).replaceAll(address -> "127.0.0.1:" + port(address.group()));
  }

  private static int port(String address) {
    return PORTS.computeIfAbsent(address, _ -> Ports.free());
  }

  /** Replaces the contents of the environment file. */
  void write(List<String> lines) {
    variables.clear();
    lines.forEach(this::set);
  }

  /** Adds or changes one line of the environment file. */
  void set(String line) {
    int equals = line.indexOf('=');
    variables.put(
        line.substring(0, equals), localize(line.substring(equals + 1).replaceAll("^\"|\"$", "")));
  }

  /** Starts the service, and returns without waiting for it to be ready. */
  ServerProcess start() throws IOException {
    assertThat(isRunning()).as("%s runs", name).isFalse();
    Path directory = Path.of(localize(unit("WorkingDirectory").replace("%S", "/var/lib")));
    List<String> command = new ArrayList<>();
    command.addAll(
        List.of("sh", "-c", "cd \"$0\" && exec env \"$@\" " + localize(unit("ExecStart"))));
    command.add(Files.createDirectories(directory).toString());
    variables.forEach((variable, value) -> command.add(variable + "=" + value));
    // The test's own client has no certificate, so it gets an additional URL.
    command.add(
        "ETCD_LISTEN_CLIENT_URLS="
            + variables.get("ETCD_LISTEN_CLIENT_URLS")
            + localize(",http://IP:1"));
    process = ServerProcess.start(command, dir.resolve("log"));
    return process;
  }

  private static String unit(String key) throws IOException {
    return Files.readAllLines(UNIT).stream()
        .filter(line -> line.startsWith(key + "="))
        .map(line -> line.substring(key.length() + 1))
        .findFirst()
        .orElseThrow();
  }

  boolean isRunning() {
    return process != null && process.isAlive();
  }

  void stop() {
    if (isRunning()) {
      assertThat(server().process().terminate()).as("status of %s", name).isZero();
    }
  }

  Server server() {
    return new Server(name, Objects.requireNonNull(process), port(ip + ":1"), dir);
  }

  @Override
  public void close() {
    if (process != null) {
      server().close();
    }
  }
}
