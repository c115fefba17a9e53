package dev.rowan;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Gives tests access to the project's documentation files. */
public final class Documents {
  static final Path README = Sources.ROOT.resolve("README.md");
  static final Path CHANGELOG = Sources.ROOT.resolve("CHANGELOG.md");
  static final Path DIRECTORY = Sources.ROOT.resolve("docs");
  static final Path DEV = DIRECTORY.resolve("dev");
  static final Path ARCHITECTURE = DEV.resolve("ARCHITECTURE.md");
  static final Path THREADS = DEV.resolve("threads.md");
  public static final Path CONFIGURATION = DIRECTORY.resolve("configuration.md");

  static final Path CONTRACT = DEV.resolve("contract.md");
  static final Path DECISIONS = DEV.resolve("decisions");

  private static final Pattern FENCED = Pattern.compile("(?ms)^```.*?^```$");
  private static final Pattern CODE = Pattern.compile("`([^`\n]+)`");
  private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");

  private Documents() {}

  /**
   * Returns all documents for users and contributors, both those under {@code docs} and those
   * elsewhere in the repository.
   */
  static List<Path> all() throws IOException {
    List<Path> all =
        Stream.of(
                "README.md",
                "CHANGELOG.md",
                "SECURITY.md",
                "charts/rowan/README.md",
                "integration-tests/go/README.md",
                "packaging/src/main/dist/README.md")
            .map(Sources.ROOT::resolve)
            .collect(Collectors.toCollection(ArrayList::new));
    try (Stream<Path> files = Files.walk(DIRECTORY)) {
      files.filter(file -> file.toString().endsWith(".md")).forEach(all::add);
    }
    return all;
  }

  /** Returns the inline code spans of a document, ignoring fenced code blocks. */
  static List<String> code(Path document) throws IOException {
    return groups(CODE, FENCED.matcher(Files.readString(document)).replaceAll(""));
  }

  static List<String> links(Path document) throws IOException {
    return groups(LINK, FENCED.matcher(Files.readString(document)).replaceAll(""));
  }

  /** Returns the link anchors that GitHub generates from a document's headings. */
  static List<String> anchors(Path document) throws IOException {
    return groups(HEADING, Files.readString(document)).stream()
        .map(heading -> heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w\\- ]", ""))
        .map(heading -> heading.replace(' ', '-'))
        .toList();
  }

  static List<String> lines(Path document) throws IOException {
    return Files.readAllLines(document);
  }

  /** Returns the rows of all tables under a heading, each as a list of cells. */
  public static List<List<String>> table(Path document, String heading) throws IOException {
    List<List<String>> rows = new ArrayList<>();
    boolean inside = false;
    for (String line : lines(document)) {
      if (line.startsWith("## ")) {
        inside = line.equals("## " + heading);
      } else if (inside && line.startsWith("| ")) {
        rows.add(Stream.of(line.substring(1).split("\\|")).map(String::strip).toList());
      } else if (inside && line.startsWith("|--")) {
        rows.removeLast(); // Drop the header row.
      }
    }
    return rows;
  }

  /** Returns the text under a heading, up to the next heading of the same level. */
  public static String section(Path document, String heading) throws IOException {
    String text = Files.readString(document);
    int begin = text.indexOf("\n## " + heading + "\n");
    int end = text.indexOf("\n## ", begin + 1);
    return text.substring(begin, end < 0 ? text.length() : end);
  }

  /** Removes the backticks from a table cell. */
  static String plain(String cell) {
    return cell.replace("`", "");
  }

  static List<String> groups(Pattern pattern, String text) {
    return pattern.matcher(text).results().map((MatchResult match) -> match.group(1)).toList();
  }
}
