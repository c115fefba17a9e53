package dev.rowan.it.clients;

import dev.rowan.it.Etcdctl;
import dev.rowan.it.Server;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A shell for running a document's etcdctl examples against one server. The server's IDs are
 * random, so they differ from the IDs in the document. This class pairs up the IDs by their
 * position in the output. Not thread-safe.
 */
final class Terminal {
  /** The timeout for a command, which is long enough even for a busy machine. */
  private static final Duration COMMAND_MAX = Duration.ofSeconds(60);

  private static final Pattern ID = Pattern.compile("\\b(?:[0-9a-f]{11,16}|\\d{17,20})\\b");
  private static final Pattern TIME = Pattern.compile("took (?:= )?\\S+|remaining\\(\\d+s\\)");
  private static final Pattern SIZE = Pattern.compile("\\b[\\d.]+ [kMGTPE]?B\\b|\\b\\d+%");
  private static final String PORT = "2379";
  private static final String LOGGED = "{\"level\":\"warn\"";

  private final Server server;
  private final Map<String, String> ids = new HashMap<>();

  Terminal(Server server) {
    this.server = server;
  }

  /**
   * Runs a command to completion, after replacing the example IDs in it with the server's actual
   * IDs.
   */
  String run(String command) throws IOException {
    Process shell = start(command);
    CompletableFuture<Process> _ = killAfterTimeout(shell);
    return output(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
  }

  /** Runs a command until it has printed the given number of lines, and then interrupts it. */
  String interrupt(String command, long lines) throws IOException {
    Process shell = start("exec " + command);
    CompletableFuture<Process> _ = killAfterTimeout(shell);
    List<String> read = new ArrayList<>();
    try (BufferedReader reader = shell.inputReader()) {
      String line = "";
      while (line != null && read.size() < lines) {
        line = reader.readLine();
        read.add(String.valueOf(line));
      }
      shell.destroy();
      shell.onExit().join();
    }
    return output(String.join("\n", read) + "\n");
  }

  private Process start(String command) throws IOException {
    String own = ID.matcher(command).replaceAll(id -> ids.getOrDefault(id.group(), id.group()));
    ProcessBuilder shell = new ProcessBuilder("sh", "-c", own).redirectErrorStream(true);
    shell.environment().put("ETCDCTL_ENDPOINTS", "127.0.0.1:" + server.port());
    return Etcdctl.prepare(shell).start();
  }

  private static CompletableFuture<Process> killAfterTimeout(Process process) {
    return process
        .onExit()
        .orTimeout(COMMAND_MAX.toSeconds(), TimeUnit.SECONDS)
        .whenComplete((done, timeout) -> {
          if (timeout != null) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
          }
        });
  }

  private String output(String text) {
    List<String> lines = new ArrayList<>(List.of(text.split("\n", -1)));
    lines.removeIf(line -> line.startsWith(LOGGED));
    if (!lines.isEmpty() && lines.getLast().isEmpty() && text.endsWith("\n")) {
      lines.removeLast();
    }
    return String.join("\n", lines).replace("127.0.0.1:" + server.port(), "127.0.0.1:" + PORT);
  }

  /** Maps each ID in the documented output to the ID at the same position in the actual output. */
  void mapIds(String documented, String output) {
    List<String> here = ids(documented);
    List<String> there = ids(output);
    for (int i = 0; i < Math.min(here.size(), there.size()); i++) {
      ids.putIfAbsent(here.get(i), there.get(i));
    }
  }

  private static List<String> ids(String text) {
    return ID.matcher(text).results().map(MatchResult::group).toList();
  }

  /**
   * Returns the documented output with the server's IDs substituted, and with times and sizes
   * masked.
   */
  String expected(String documented) {
    return masked(
        ID.matcher(documented).replaceAll(id -> ids.getOrDefault(id.group(), id.group())));
  }

  /** Masks the times and sizes in an output, because they differ from run to run. */
  static String masked(String text) {
    return SIZE.matcher(TIME.matcher(text).replaceAll("(time)")).replaceAll("(size)");
  }
}
