package dev.rowan.it.chart;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Exec;
import dev.rowan.it.Helm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Runs Helm commands on Rowan's chart. */
final class Chart {
  static final Path DIRECTORY = Path.of("../charts/rowan").toAbsolutePath().normalize();

  static final String RELEASE = "rowan";
  static final String NAMESPACE = "chart";

  private Chart() {}

  /** Returns the names of the values files with which the chart is tested. */
  static Stream<String> values() {
    try (Stream<Path> files = Files.list(DIRECTORY.resolve("ci"))) {
      return files.map(file -> file.getFileName().toString()).sorted().toList().stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static Exec lint(String values) {
    return helm("lint", DIRECTORY.toString(), "--strict", "--values", file(values));
  }

  /**
   * Runs {@code helm template} with a values file and optional overrides of the form {@code a.b=c}.
   */
  static Exec template(String values, String... set) {
    return release("template", values, set);
  }

  /**
   * Runs {@code helm install} as a dry run, so that the output includes the post-installation
   * notes.
   */
  static Exec notes(String values, String... set) {
    return release("install", values, set);
  }

  private static Exec release(String command, String values, String... set) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                command,
                RELEASE,
                DIRECTORY.toString(),
                "--dry-run=client",
                "--namespace",
                NAMESPACE,
                "--values",
                file(values)));
    Stream.of(set).forEach(value -> arguments.addAll(List.of("--set", value)));
    return helm(arguments.toArray(String[]::new));
  }

  /** Renders the chart and parses the output into objects. */
  static List<Rendered> render(String values, String... set) {
    Exec rendered = template(values, set);
    assertThat(rendered.status()).as(rendered.output()).isZero();
    return Rendered.all(rendered.output());
  }

  /** Returns the only rendered object of the given kind. */
  static Rendered one(List<Rendered> rendered, String kind) {
    List<Rendered> found = rendered.stream().filter(each -> each.kind().equals(kind)).toList();
    assertThat(found).as(kind).hasSize(1);
    return found.getFirst();
  }

  static Exec helm(String... arguments) {
    return Exec.run(
        Stream.concat(Stream.of(Helm.program().toString()), Stream.of(arguments))
            .toArray(String[]::new));
  }

  private static String file(String values) {
    return DIRECTORY.resolve("ci").resolve(values).toString();
  }
}
