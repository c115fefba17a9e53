package dev.rowan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that every test in every module belongs to exactly one suite, and that no test relies on
 * unseeded randomness or on sleeping.
 */
final class SuitesTest {
  private static final Pattern TEST_METHOD =
      Pattern.compile("(?m)^  @(Test|ParameterizedTest|RepeatedTest|TestFactory|Nested)\\b");
  private static final Pattern SUPERCLASS =
      Pattern.compile("(?m)^[a-z ]*class \\w+\\s+extends (\\w+)");
  private static final Pattern SUITE_OF_CLASS = Pattern.compile("(?m)^@Suite\\.(?!Seeds)(\\w+)");
  private static final Pattern SUITE_OF_METHOD = Pattern.compile("(?m)^ +@Suite\\.(?!Seeds)(\\w+)");

  /** The contents of each test source file, keyed by its path within the project. */
  private static final Map<String, String> SOURCES = new TreeMap<>();

  @BeforeAll
  static void readSources() throws IOException {
    for (Path source : Sources.all()) {
      String path = Sources.ROOT.relativize(source).toString();
      if (path.contains("/src/test/") && !source.endsWith("SuitesTest.java")) {
        SOURCES.put(path, Files.readString(source));
      }
    }
  }

  /** Maven finds tests by their class names, and runs integration tests in only one module. */
  @Test
  void everyTestClassBelongsToOneSuite() {
    List<String> classes =
        SOURCES.keySet().stream()
            .filter(path -> !isAbstract(SOURCES.get(path)) && hasTests(SOURCES.get(path)))
            .toList();

    assertThat(classes)
        .hasSizeGreaterThan(300)
        .allSatisfy(path -> {
          List<String> suites = Documents.groups(SUITE_OF_CLASS, SOURCES.get(path));
          assertThat(path).matches(".*Test\\.java|integration-tests/src/.*IT\\.java");
          if (path.startsWith("packaging/")) {
            assertThat(suites).as(path).containsExactly("Packages");
          } else {
            assertThat(suites).as(path).hasSizeBetween(path.endsWith("IT.java") ? 1 : 0, 1);
          }
        });
  }

  private static boolean isAbstract(String source) {
    return Pattern.compile("(?m)^(public )?(abstract class|interface) ").matcher(source).find();
  }

  private static boolean hasTests(String source) {
    return TEST_METHOD.matcher(source).find()
        || Documents.groups(SUPERCLASS, source).stream()
            .flatMap(name ->
                SOURCES.keySet().stream().filter(path -> path.endsWith("/" + name + ".java")))
            .anyMatch(path -> hasTests(SOURCES.get(path)));
  }

  /**
   * A test method inherits the tags of its class and superclasses. It therefore can't be moved to a
   * faster suite than that of its class, and a superclass must not declare a suite.
   */
  @Test
  void suiteTagsDoNotConflict() {
    SOURCES.forEach((path, source) -> {
      List<String> ofClass = Documents.groups(SUITE_OF_CLASS, source);
      List<String> ofMethods = Documents.groups(SUITE_OF_METHOD, source);
      assertThat(ofMethods).as(path).doesNotContain("Quick");
      if (isAbstract(source)) {
        assertThat(ofClass).as(path).isEmpty();
      }
      if (!Set.of("Quick", "Ci").containsAll(ofClass)) {
        assertThat(ofMethods).as(path).isEmpty();
      }
    });
    assertThat(matching("@(Tag|Disabled)\\b")).containsExactly("Suite.java");
  }

  @Test
  void everyTestAreaAppearsInCiScriptAndManual() throws IOException {
    List<String> areas =
        Stream.of(Suite.class.getClasses())
            .flatMap(suite -> Stream.of(suite.getAnnotationsByType(Tag.class)))
            .map(Tag::value)
            .filter(tag -> !Set.of("quick", "ci", "long").contains(tag))
            .toList();
    String script = Files.readString(Sources.ROOT.resolve(".ci/long"));

    assertThat(
            Documents.groups(Pattern.compile("(?m)^areas=\\((.*)\\)$"), script)
                .getFirst()
                .split(" ", -1))
        .containsExactlyInAnyOrderElementsOf(areas);
    assertThat(Documents.table(Documents.DEV.resolve("contributing.md"), "The long suite"))
        .map(row -> Documents.plain(row.getFirst()))
        .containsExactlyInAnyOrderElementsOf(areas);
  }

  /**
   * Sleeping is allowed only to simulate a slow disk, a slow network, or a client's backoff before
   * a retry.
   */
  @Test
  void testsWaitForConditionsInsteadOfSleeping() {
    assertThat(matching("\\.sleep\\(|\\bpark(Nanos|Until)\\("))
        .containsExactlyInAnyOrder("FaultyCalls.java", "Faults.java", "Flow.java", "Caller.java");
    assertThat(
            matching(
                "\\.until\\(\\s*\\(\\) ->\\s*(System\\.(nanoTime|currentTimeMillis)|Instant\\.now|since\\()"))
        .isEmpty();
    assertThat(matching("\\.forever\\(\\)")).isEmpty();
  }

  @Test
  void randomChoicesHaveAFixedSeed() {
    assertThat(
            matching(
                "new (Splittable)?Random\\((\\)|System\\.)|ThreadLocalRandom|Math\\.random|(?i:seed) = .*System\\.(nano|current)"))
        .isEmpty();
  }

  /** Returns the names of the test files that contain a match for the pattern. */
  private static List<String> matching(String regex) {
    Pattern pattern = Pattern.compile(regex);
    return SOURCES.keySet().stream()
        .filter(path -> pattern.matcher(SOURCES.get(path)).find())
        .map(path -> path.substring(path.lastIndexOf('/') + 1))
        .toList();
  }
}
