package dev.rowan.it.runbooks;

import static com.google.common.collect.MoreCollectors.onlyElement;
import static java.util.stream.Collectors.joining;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Exec;
import dev.rowan.it.Etcdctl;
import dev.rowan.it.Server;
import dev.rowan.it.runbooks.Runbooks.Row;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Simulates an operator who follows each row of a runbook's table exactly. If a command fails, the
 * test fails.
 *
 * <p>The operator stops the members named in the row's second cell, and then follows the third
 * cell's instructions on each of them. If the third cell starts with its own list of members, as in
 * "On b, then c:", the instructions apply to those members instead.
 */
final class Operator {
  private static final Pattern HOST_PREFIX = Pattern.compile("^On ([^:]+):");
  private static final Pattern INSTRUCTION =
      Pattern.compile(
          "(?<wait>Wait for |Repeat )?`(?<code>[^`]+)`|\\]\\(#(?<runbook>[a-z-]+)\\)"
              + "|(?<file>[Ww]rite the file)|(?<printed>set the printed variables)");

  private final Runbooks runbooks;
  private final List<Machine> machines;
  private final Path directory = Server.newDirectory("operator");
  private final Set<Row> followed = new HashSet<>();

  /** The output of the last command. */
  private String printed = "";

  /** The amount by which the restore raises the revision, as printed by its first attempt. */
  private String number = "";

  Operator(Runbooks runbooks, List<Machine> machines) {
    this.runbooks = runbooks;
    this.machines = machines;
  }

  Set<Row> followed() {
    return followed;
  }

  /** Follows all rows of a runbook. */
  void follow(String runbook) throws IOException {
    for (Row row : runbooks.of(runbook)) {
      follow(row);
    }
  }

  void follow(Row row) throws IOException {
    followed.add(row);
    if (row.stop().startsWith("each member in turn")) {
      for (Machine machine : row.stop().endsWith("the leader last") ? leaderLast() : machines) {
        machine.stop();
        run(row, machine);
      }
      return;
    }
    List<Machine> stopped = named(row.stop());
    stopped.forEach(Machine::stop);
    Matcher hostPrefix = HOST_PREFIX.matcher(row.run());
    List<Machine> hosts = hostPrefix.find() ? named(hostPrefix.group(1)) : stopped;
    if (hosts.isEmpty()) {
      hosts = machines.subList(0, 1);
    }
    // Run the steps that precede "Wait for" on all hosts first, because the awaited condition can't
    // be met until every host has run them.
    String[] parts = row.run().split("(?=Wait for `)", 2);
    for (String part : parts) {
      for (Machine machine : hosts) {
        run(part, machine);
      }
    }
  }

  /** Stops a member, and follows instructions that reverse a row. */
  void undo(String instructions, Machine machine) throws IOException {
    machine.stop();
    run(instructions, machine);
  }

  private List<Machine> named(String text) {
    List<String> words = List.of(text.split("\\W+", -1));
    return machines.stream().filter(machine -> words.contains(machine.name())).toList();
  }

  private List<Machine> leaderLast() {
    Server leader = Server.leader(machines.stream().map(Machine::server).toList());
    return machines.stream()
        .sorted(Comparator.comparing(machine -> machine.server().equals(leader)))
        .toList();
  }

  private void run(Row row, Machine machine) throws IOException {
    followed.add(row);
    run(row.run(), machine);
  }

  private void run(String text, Machine machine) throws IOException {
    for (MatchResult each : INSTRUCTION.matcher(text).results().toList()) {
      if (each.group("runbook") != null) {
        for (Row row : runbooks.of(each.group("runbook"))) {
          run(row, machine);
        }
      } else if (each.group("file") != null) {
        machine.write(runbooks.file());
      } else if (each.group("printed") != null) {
        printed.lines().filter(line -> line.startsWith("ETCD_")).forEach(machine::set);
      } else if (each.group("wait") != null) {
        await().ignoreExceptions().untilAsserted(() -> execute(each.group("code"), machine));
      } else {
        execute(each.group("code"), machine);
      }
    }
  }

  private void execute(String code, Machine machine) throws IOException {
    if (code.startsWith("ETCD_")) {
      machine.set(code);
    } else if (code.equals("systemctl start rowan")) {
      machine.start().awaitReady();
    } else if (code.equals("systemctl start --no-block rowan")) {
      machine.start();
    } else if (code.contains("systemctl")) {
      throw new IllegalArgumentException("the test has no stand-in for " + code);
    } else if (code.contains("NUMBER")) {
      if (number.isEmpty()) {
        String refusal =
            shell(machine.localize(code.replace("--bump-revision NUMBER", "2>&1 || true")));
        number = refusal.replaceFirst("(?s).*Add --bump-revision (\\d+).*", "$1");
      }
      execute(code.replace("NUMBER", number), machine);
    } else {
      printed =
          shell(machine.localize(code.contains(" ID") ? code.replace("ID", id(machine)) : code));
    }
  }

  private String id(Machine machine) {
    return shell("etcdctl member list")
        .lines()
        .filter(line -> line.contains(", " + machine.name() + ", "))
        .map(line -> line.substring(0, line.indexOf(',')))
        .collect(onlyElement());
  }

  /** Runs a command that must succeed, with etcdctl pointed at the running members. */
  String shell(String command) {
    ProcessBuilder shell = new ProcessBuilder("sh", "-c", command).directory(directory.toFile());
    shell.environment().put("ETCDCTL_ENDPOINTS", endpoints());
    Map.of("CACERT", "ca.crt", "CERT", "client.crt", "KEY", "client.key")
        .forEach((variable, file) ->
            shell
                .environment()
                .put(
                    "ETCDCTL_" + variable,
                    machines.getFirst().localize("/run/credentials/rowan.service/" + file)));
    return Exec.output(Etcdctl.prepare(shell));
  }

  private String endpoints() {
    return machines.stream()
        .filter(Machine::isRunning)
        .map(machine -> machine.localize("https://IP:2379"))
        .collect(joining(","));
  }
}
