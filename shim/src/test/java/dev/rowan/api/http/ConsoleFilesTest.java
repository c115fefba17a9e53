package dev.rowan.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the console's source files. */
class ConsoleFilesTest {
  private static final Path DIRECTORY =
      Path.of("src/main/resources/dev/rowan/features/history/console");
  private static final int LINES_MAX = 400;

  /** Matches a reference from one console file to another file that it loads. */
  private static final Pattern LOADED =
      Pattern.compile("(?:from '\\./|(?:src|href)=\")([^'\"#]+)['\"]");

  /** Matches the browser APIs that interpret text as markup or code. */
  private static final Pattern MARKUP =
      Pattern.compile(
          "innerHTML|outerHTML|insertAdjacentHTML|document\\.write|DOMParser|\\beval\\b|srcdoc"
              + "|new Function|setHTMLUnsafe|createContextualFragment");

  @Test
  void everyConsoleFileIsServedAndReferenced() throws IOException {
    Set<String> loaded = new TreeSet<>(Set.of("index.html"));
    for (String name : Console.FILES) {
      LOADED.matcher(text(name)).results().map(found -> found.group(1)).forEach(loaded::add);
    }

    try (Stream<Path> files = Files.list(DIRECTORY)) {
      assertThat(files.map(file -> String.valueOf(file.getFileName())).collect(Collectors.toSet()))
          .containsExactlyInAnyOrderElementsOf(Console.FILES)
          .isEqualTo(loaded);
    }
  }

  @Test
  void consoleNeverInterpretsTextAsMarkup() throws IOException {
    for (String name : Console.FILES) {
      assertThat(text(name)).as(name).doesNotContainPattern(MARKUP);
    }
  }

  @Test
  void consoleFilesStayWithinLineLimit() throws IOException {
    for (String name : Console.FILES) {
      List<String> lines = Files.readAllLines(DIRECTORY.resolve(name));
      assertThat(lines).as(name).hasSizeLessThanOrEqualTo(LINES_MAX);
    }
  }

  private static String text(String name) throws IOException {
    return Files.readString(DIRECTORY.resolve(name));
  }
}
