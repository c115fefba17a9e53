package dev.rowan;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that the names, numbers, links and commands in the documentation match the code. */
class DocsTest {

  /**
   * Matches a class name, optionally followed by a member. The name must contain at least one
   * lower-case letter.
   */
  private static final Pattern CLASS =
      Pattern.compile("([A-Z][A-Za-z0-9]*[a-z][A-Za-z0-9]*)(?:\\.([A-Za-z]\\w*))?");

  private static final Pattern THREAD =
      Pattern.compile("(?:\\.name|named|setPoolName)\\(\"(rowan-[a-z]+)\"[,)]");
  private static final Pattern VALUE = Pattern.compile("([0-9,]+)(?: (ms|s|KiB|MiB))?");
  private static final Pattern BUILD = Pattern.compile("<version>([^<]+)</version>");

  /**
   * Matches the version in a package's file name, in an image tag, or in the chart's appVersion.
   */
  private static final Pattern PACKAGE =
      Pattern.compile("(?:\\browan[-:]|appVersion: )(\\d+\\.\\d+\\.\\d+(?:-[A-Z]+)?)");

  /**
   * Matches a rule of docs/dev/contract.md, such as KV-55, but not the similar names of licences
   * and algorithms.
   */
  private static final Pattern RULE =
      Pattern.compile("\\b(?!BSD|GPL|SHA|UTF)([A-Z]{1,3}-[0-9]{1,2})\\b");

  /** Matches the id at the start of a rule's definition. */
  private static final Pattern DEFINITION = Pattern.compile("(?m)^- \\*\\*([A-Z]+-[0-9]+) ");

  @Test
  void testCommandInReadmeMatchesCi() throws IOException {
    List<String> readme =
        Documents.lines(Documents.README).stream()
            .filter(line -> line.startsWith("./mvnw"))
            .toList();
    assertThat(readme).hasSize(1);
    assertThat(Files.readAllLines(Sources.ROOT.resolve(".ci/run")))
        .anyMatch(line -> line.startsWith("phase ") && line.endsWith(" " + readme.getFirst()));
  }

  @Test
  void manualAndEachReleasesNotesStayShort() throws IOException {
    long words = 0;
    for (Path document : Documents.all()) {
      boolean manual =
          (document.startsWith(Documents.DIRECTORY) && !document.startsWith(Documents.DEV))
              || document.equals(Documents.README)
              || document.startsWith(Sources.ROOT.resolve("charts"));
      words += manual ? words(Files.readString(document)) : 0;
    }

    assertThat(words).isBetween(1L, 22_000L);
    assertThat(Files.readString(Documents.CHANGELOG).split("(?m)^(?=## )", -1))
        .allSatisfy(release -> assertThat(words(release)).isLessThanOrEqualTo(800));
  }

  private static long words(String text) {
    return Pattern.compile("\\S+").matcher(text).results().count();
  }

  @Test
  void relativeLinksAndAnchorsResolve() throws IOException {
    for (Path document : Documents.all()) {
      for (String link : Documents.links(document)) {
        if (!link.startsWith("https://")) {
          int hash = link.indexOf('#');
          String path = hash < 0 ? link : link.substring(0, hash);
          Path target = path.isEmpty() ? document : document.resolveSibling(path).normalize();
          assertThat(target).as("%s in %s", link, document).exists();
          if (hash >= 0) {
            assertThat(Documents.anchors(target)).as(link).contains(link.substring(hash + 1));
          }
        }
      }
    }
  }

  @Test
  void classesMentionedInDocsExist() throws IOException {
    Map<String, String> known = new HashMap<>(Wire.read().names());
    for (Path source : Sources.all()) {
      known.merge(Sources.simpleName(source), Files.readString(source), String::concat);
    }
    List<String> unknown = new ArrayList<>();
    for (Path document : Documents.all()) {
      for (String code : Documents.code(document)) {
        Matcher named = CLASS.matcher(code);
        if (!named.matches()) {
          continue;
        }
        String source = known.get(named.group(1));
        String member = named.group(2);
        if (source == null
            || (member != null
                && !Pattern.compile("\\b" + member + "\\b").matcher(source).find())) {
          unknown.add(code + " in " + document);
        }
      }
    }

    assertThat(unknown).as("names in backticks that match no class or member").isEmpty();
  }

  @Test
  void documentedThreadsMatchTheCode() throws IOException {
    Set<String> made = new TreeSet<>();
    for (Path source : Sources.main()) {
      made.addAll(Documents.groups(THREAD, Files.readString(source)));
    }
    List<String> listed =
        Documents.table(Documents.THREADS, "Rowan's threads").stream()
            .map(row -> Documents.plain(row.getFirst()))
            .toList();

    assertThat(made)
        .isNotEmpty()
        .allSatisfy(name -> assertThat(listed).anyMatch(thread -> isThread(thread, name)));
    assertThat(listed)
        .filteredOn(thread -> thread.startsWith("rowan-"))
        .allSatisfy(thread -> assertThat(made).anyMatch(name -> isThread(thread, name)));
  }

  /**
   * Returns whether a documented thread name matches a name in the code, allowing for a number or a
   * thread pool's suffix.
   */
  private static boolean isThread(String listed, String name) {
    return listed.matches(Pattern.quote(name) + "([-:][…0-9]+)?");
  }

  @Test
  void documentedLimitsMatchTheCode() throws IOException, ReflectiveOperationException {
    Map<String, String> classes = new HashMap<>();
    for (Path source : Sources.main()) {
      classes.put(Sources.simpleName(source), Sources.qualifiedName(source));
    }
    List<List<String>> rows = Documents.table(Documents.DEV.resolve("limits.md"), "Fixed limits");
    assertThat(rows).isNotEmpty();
    for (List<String> row : rows) {
      String[] constant = Documents.plain(row.getLast()).split("\\.", 2);
      assertThat(classes).containsKey(constant[0]);
      Field field = Class.forName(classes.get(constant[0])).getDeclaredField(constant[1]);
      field.setAccessible(true);
      Object value = field.get(null);
      assertThat(value instanceof Duration ? value : ((Number) value).longValue())
          .as(row.get(0))
          .isEqualTo(value(row.get(1)));
    }
  }

  private static Object value(String cell) {
    Matcher value = VALUE.matcher(cell);
    assertThat(value.matches()).as(cell).isTrue();
    long number = Long.parseLong(value.group(1).replace(",", ""));
    return switch (value.group(2)) {
      case "ms" -> Duration.ofMillis(number);
      case "s" -> Duration.ofSeconds(number);
      case "KiB" -> number << 10;
      case "MiB" -> number << 20;
      case null, default -> number;
    };
  }

  /**
   * The versions must match so that the documented commands and the chart refer to this build's
   * packages and image.
   */
  @Test
  void documentedPackageVersionsMatchTheBuild() throws IOException {
    String build =
        Documents.groups(BUILD, Files.readString(Sources.ROOT.resolve("pom.xml"))).getFirst();
    List<String> named = new ArrayList<>();
    for (Path document : Documents.all()) {
      named.addAll(Documents.groups(PACKAGE, Files.readString(document)));
    }
    named.addAll(
        Documents.groups(
            PACKAGE, Files.readString(Sources.ROOT.resolve("charts/rowan/Chart.yaml"))));

    assertThat(named).hasSizeGreaterThan(8).containsOnly(build);
  }

  /** Clients get their endpoints from the member list, and they can't connect to 0.0.0.0. */
  @Test
  void examplesThatListenOnAllAddressesAdvertiseClientUrls() throws IOException {
    for (Path document : Documents.all()) {
      assertThat(Documents.lines(document))
          .as(document.toString())
          .filteredOn(line -> line.matches(".*--listen-client-urls \\w+://0\\.0\\.0\\.0.*"))
          .allSatisfy(line -> assertThat(line).contains("--advertise-client-urls"));
    }
  }

  @Test
  void everyEtcdRpcIsImplemented() throws IOException {
    Map<String, Set<String>> served = Wire.served();

    assertThat(Wire.read().calls())
        .hasSizeGreaterThan(40)
        .allSatisfy(call -> {
          String[] parts = call.substring(call.indexOf('.') + 1).split("/", 2);
          assertThat(served).containsKey(parts[0]);
          assertThat(served.get(parts[0])).contains(parts[1]);
        });
  }

  @Test
  void fieldsDocumentedAsUnsupportedExistInEtcdApi() throws IOException {
    Map<String, List<String>> messages = Wire.read().messages();
    List<List<String>> rows = Documents.table(Documents.DEV.resolve("differences.md"), "API");

    assertThat(rows).isNotEmpty();
    for (List<String> row : rows) {
      for (String message : Documents.plain(row.getFirst()).split(", ", -1)) {
        assertThat(messages).containsKey(message);
        assertThat(messages.get(message)).contains(Documents.plain(row.get(1)));
      }
    }
  }

  @Test
  void everyCitedRuleIdIsDefinedInContractDocument() throws IOException {
    List<String> rules = Documents.groups(DEFINITION, Files.readString(Documents.CONTRACT));
    Map<String, Set<String>> missing = new TreeMap<>();
    for (Path source : Sources.all()) {
      for (String cited : Documents.groups(RULE, Files.readString(source))) {
        if (!rules.contains(cited)) {
          missing.computeIfAbsent(cited, rule -> new TreeSet<>()).add(Sources.simpleName(source));
        }
      }
    }

    assertThat(rules).hasSizeGreaterThan(100).doesNotHaveDuplicates();
    assertThat(missing).as("cited rules that docs/dev/contract.md lacks").isEmpty();
  }
}
