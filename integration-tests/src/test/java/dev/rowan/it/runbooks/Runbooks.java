package dev.rowan.it.runbooks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The runbooks for a quorum, from docs/quorum.md and docs/restore.md.
 *
 * @param file the environment variables that are common to all members
 * @param steps the numbered steps that contain a command
 */
record Runbooks(List<String> file, List<Step> steps) {
  /**
   * A numbered step.
   *
   * @param runbook the anchor of its heading
   */
  record Step(String runbook, String text) {}

  static Runbooks read() throws IOException {
    List<String> lines = new ArrayList<>(section("quorum.md", "## Runbooks"));
    lines.addAll(section("restore.md", "## Restore a quorum"));
    List<Step> steps = new ArrayList<>();
    String runbook = "";
    for (String line : lines) {
      if (line.startsWith("#")) {
        runbook = line.replaceAll("#+ |'", "").toLowerCase(Locale.ROOT).replace(' ', '-');
      } else if (line.matches("\\d\\. .*(`|\\]\\(#|rite the file).*")) {
        steps.add(new Step(runbook, line.substring("1. ".length())));
      }
    }
    return new Runbooks(lines.stream().filter(line -> line.startsWith("ETCD_")).toList(), steps);
  }

  private static List<String> section(String page, String heading) throws IOException {
    return Files.readAllLines(Path.of("../docs", page)).stream()
        .dropWhile(line -> !line.equals(heading))
        .takeWhile(line -> line.equals(heading) || !line.startsWith("## "))
        .toList();
  }

  List<Step> of(String runbook) {
    return steps.stream().filter(step -> step.runbook.equals(runbook)).toList();
  }
}
