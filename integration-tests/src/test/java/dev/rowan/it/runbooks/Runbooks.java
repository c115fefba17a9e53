package dev.rowan.it.runbooks;

import static com.google.common.collect.MoreCollectors.onlyElement;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The parsed "Runbooks" section of docs/quorum.md.
 *
 * @param file the environment variables that are common to all members
 * @param rows the rows of all tables in the section
 */
record Runbooks(List<String> file, List<Row> rows) {
  /**
   * A row of a runbook's table.
   *
   * @param runbook the anchor of the table's heading
   */
  record Row(String runbook, String see, String stop, String run) {}

  static Runbooks read() throws IOException {
    List<String> section =
        Files.readAllLines(Path.of("../docs/quorum.md")).stream()
            .dropWhile(line -> !line.equals("## Runbooks"))
            .skip(1)
            .takeWhile(line -> !line.startsWith("## "))
            .toList();
    List<Row> rows = new ArrayList<>();
    String runbook = "";
    for (String line : section) {
      if (line.startsWith("### ")) {
        runbook = line.substring(4).toLowerCase(Locale.ROOT).replace("'", "").replace(' ', '-');
      } else if (line.startsWith("| ") && !line.startsWith("| what you see |")) {
        List<String> cells = Splitter.on('|').trimResults().splitToList(line);
        rows.add(new Row(runbook, cells.get(1), cells.get(2), cells.get(3)));
      }
    }
    return new Runbooks(section.stream().filter(line -> line.startsWith("ETCD_")).toList(), rows);
  }

  /** Returns the given runbook's rows, skipping rows without commands. */
  List<Row> of(String runbook) {
    return steps().stream().filter(row -> row.runbook.equals(runbook)).toList();
  }

  /** Finds a row in a runbook by the text in its first cell. */
  Row row(String runbook, String see) {
    return of(runbook).stream().filter(row -> row.see.contains(see)).collect(onlyElement());
  }

  /** Returns the rows of all runbooks, skipping rows without commands. */
  List<Row> steps() {
    return rows.stream().filter(row -> row.run.matches(".*(`|\\]\\(#|rite the file).*")).toList();
  }
}
