package dev.rowan.it.runbooks;

import static com.google.common.collect.MoreCollectors.onlyElement;
import static java.util.stream.Collectors.joining;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Exec;
import dev.rowan.it.Etcdctl;
import dev.rowan.it.Server;
import dev.rowan.it.runbooks.Runbooks.Step;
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
 * Simulates an operator who follows each step of a runbook exactly. If a command fails, the test
 * fails.
 *
 * <p>A step applies to the members that it starts with, as in "On b, then c:", and otherwise to the
 * member that the runbook is about.
 */
final class Operator {
  private static final Pattern HOST_PREFIX = Pattern.compile("^On ([a-z, ]+):");
  private static final Pattern INSTRUCTION =
      Pattern.compile(
          "(?<wait>Repeat )?`(?<code>[^`]+)`|\\]\\(#(?<runbook>[a-z-]+)\\)"
              + "|(?<file>[Ww]rite the file)|(?<printed>set the printed variables)");

  private final Runbooks runbooks;
  private final List<Machine> machines;
  private final Path directory = Server.newDirectory("operator");
  private final Set<Step> followed = new HashSet<>();

  /** The output of the last command. */
  private String printed = "";

  /** The amount by which the restore raises the revision, as printed by its first attempt. */
  private String number = "";

  Operator(Runbooks runbooks, List<Machine> machines) {
    this.runbooks = runbooks;
    this.machines = machines;
  }

  Set<Step> followed() {
    return followed;
  }

  /** Follows all steps of a runbook about the given member. */
  void follow(String runbook, Machine subject) throws IOException {
    for (Step step : runbooks.of(runbook)) {
      followed.add(step);
      followStep(step.text(), subject);
    }
  }

  /** Follows the text of one step. */
  void followStep(String step, Machine subject) throws IOException {
    Matcher prefix = HOST_PREFIX.matcher(step);
    for (Machine machine : prefix.find() ? hosts(prefix.group(1)) : List.of(subject)) {
      run(step, machine);
    }
  }

  private List<Machine> hosts(String text) {
    return switch (text) {
      case "each member in turn" -> machines;
      case "each member in turn, the leader last" -> leaderLast();
      default -> named(text);
    };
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

  private void run(String text, Machine machine) throws IOException {
    for (MatchResult each : INSTRUCTION.matcher(text).results().toList()) {
      if (each.group("runbook") != null) {
        follow(each.group("runbook"), machine);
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
    } else if (code.equals("systemctl stop rowan")) {
      machine.stop();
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
