package dev.rowan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.etcd.EtcdError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Checks that the documentation quotes the server's log lines and errors correctly, and that each
 * alert links to a section of the troubleshooting page. Metric names are checked by the integration
 * tests, against running servers.
 */
class OperationsTest {
  private static final Path PAGE = Documents.DIRECTORY.resolve("troubleshooting.md");
  private static final Path RULES = Sources.ROOT.resolve("charts/rowan/files/rules.yaml");

  /** Matches a string literal, including any literals and variables that are concatenated to it. */
  private static final Pattern LITERAL =
      Pattern.compile(
          "\"([^\"\\\\\n]*+(?:\\\\.[^\"\\\\\n]*+)*+"
              + "(?:\"\\s*+\\+\\s*+(?:\\w++\\s*+\\+\\s*+)?\"[^\"\\\\\n]*+(?:\\\\.[^\"\\\\\n]*+)*+)*+)\"");

  private static final Pattern CONCATENATION =
      Pattern.compile("\"\\s*\\+\\s*(?:\\w+\\s*\\+\\s*)?\"");

  /** Matches a quoted error message that is returned to clients. */
  private static final Pattern ERROR = Pattern.compile("(?<!`)\"((?:etcdserver|rowan): [^\"]+)\"");

  @Test
  void documentedLogLinesExistInTheCode() throws IOException {
    Set<String> literals = literals();
    List<String> lines = new ArrayList<>();
    for (Path document : Documents.all()) {
      Documents.code(document).stream()
          .filter(code -> code.length() > 2 && code.startsWith("\"") && code.endsWith("\""))
          .map(code -> code.substring(1, code.length() - 1))
          .forEach(lines::add);
    }

    assertThat(lines).hasSizeGreaterThan(25);
    assertThat(lines)
        .filteredOn(line -> literals.stream().noneMatch(quoted(line).asMatchPredicate()))
        .isEmpty();
  }

  /** Matches a whole message. An ellipsis stands for what the quotation leaves out. */
  private static Pattern quoted(String line) {
    return Pattern.compile(
        Stream.of(line.split("…", -1))
            .map(part -> Pattern.quote(part.strip()))
            .collect(Collectors.joining(".*")));
  }

  private static Set<String> literals() throws IOException {
    Set<String> literals = new HashSet<>();
    for (Path source : Sources.main()) {
      for (String literal : Documents.groups(LITERAL, Files.readString(source))) {
        literals.add(CONCATENATION.matcher(literal).replaceAll("").replace("\\\"", "\""));
      }
    }
    return literals;
  }

  @Test
  void documentedErrorsExistInTheCode() throws IOException {
    Set<String> known =
        Stream.of(EtcdError.values()).map(EtcdError::text).collect(Collectors.toSet());

    List<String> quoted = new ArrayList<>();
    for (Path document : Documents.all()) {
      quoted.addAll(Documents.groups(ERROR, Files.readString(document)));
    }

    assertThat(quoted).hasSizeGreaterThan(15).isSubsetOf(known);
  }

  @Test
  void everyAlertLinksToTroubleshootingSection() throws IOException {
    String index = Documents.section(PAGE, "By alert");
    List<String> names = new ArrayList<>();
    for (Object alert : alerts()) {
      names.add(in(alert, "alert").toString());
      assertThat(index).contains(names.getLast());
      assertThat(in(in(alert, "labels"), "severity")).isIn("critical", "warning");
      Object annotations = in(alert, "annotations");
      assertThat(((Map<?, ?>) annotations).keySet().stream().map(String::valueOf))
          .containsExactlyInAnyOrder("summary", "description", "runbook");
      String[] runbook = in(annotations, "runbook").toString().split("#", 2);
      assertThat(Sources.ROOT.resolve(runbook[0])).isEqualTo(PAGE);
      assertThat(Documents.anchors(PAGE)).contains(runbook[1]);
    }
    assertThat(names).hasSizeGreaterThan(10).doesNotHaveDuplicates();
  }

  private static List<Object> alerts() throws IOException {
    Object root = new Load(LoadSettings.builder().build()).loadFromString(Files.readString(RULES));
    List<Object> alerts = new ArrayList<>();
    for (Object group : (List<?>) in(root, "groups")) {
      alerts.addAll((List<?>) in(group, "rules"));
    }
    return alerts;
  }

  private static Object in(Object map, String key) {
    return Objects.requireNonNull(((Map<?, ?>) map).get(key), key);
  }
}
