package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Runs the commands in etcdctl.md against a new server, to check that etcdctl prints the same
 * output with Rowan as with etcd.
 *
 * <p>To add a section, first write only its commands. The test then fails and shows their actual
 * output, which you can review and paste in.
 */
@Suite.Clients
class EtcdctlPageIT {
  private static final Path PAGE = Path.of("src/test/resources/etcdctl.md");
  private static final String COMMAND = "$ ";
  private static final String INTERRUPT = "^C";
  private static final Pattern HERE_DOCUMENT = Pattern.compile("<<(\\w+)$");

  /** A command and the lines that follow it in the document. */
  private record Step(String command, List<String> lines) {
    boolean interrupted() {
      return !lines.isEmpty() && lines.getLast().equals(INTERRUPT);
    }

    List<String> output() {
      return interrupted() ? lines.subList(0, lines.size() - 1) : lines;
    }
  }

  @Test
  void everyCommandPrintsItsDocumentedOutput() throws IOException {
    List<Step> steps = steps(Files.readAllLines(PAGE));
    assertThat(steps).hasSizeGreaterThan(50);
    try (Server server = Embedded.overSqlite()) {
      Terminal terminal = new Terminal(server);
      for (Step step : steps) {
        String documented = String.join("\n", step.output());
        String printed =
            step.interrupted()
                ? terminal.interrupt(step.command(), step.output().size())
                : terminal.run(step.command());
        terminal.mapIds(documented, printed);
        assertThat(Terminal.masked(printed))
            .as("$ %s", step.command())
            .isEqualTo(terminal.expected(documented));
      }
    }
  }

  private static List<Step> steps(List<String> lines) {
    List<Step> steps = new ArrayList<>();
    boolean within = false;
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i);
      if (line.startsWith("```")) {
        within = line.equals("```console");
      } else if (within && line.startsWith(COMMAND)) {
        StringBuilder command = new StringBuilder(line.substring(COMMAND.length()));
        Matcher here = HERE_DOCUMENT.matcher(line);
        if (here.find()) {
          do {
            command.append('\n').append(lines.get(++i));
          } while (!lines.get(i).equals(here.group(1)));
        }
        steps.add(new Step(command.toString(), new ArrayList<>()));
      } else if (within) {
        steps.getLast().lines().add(line);
      }
    }
    return steps;
  }
}
