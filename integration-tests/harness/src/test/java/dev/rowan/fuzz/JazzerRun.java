package dev.rowan.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs Jazzer on one fuzz target in a separate JVM. Jazzer can fuzz only one target per process,
 * and in the test JVM its agent would instrument the classes of other tests. All output goes to
 * {@code target/fuzz/CLASS}.
 */
final class JazzerRun {
  /** Matches the start of an exception or timeout report in Jazzer's log. */
  private static final Pattern FINDING = Pattern.compile("== Java Exception|ALARM: ");

  private static final Pattern WRITTEN = Pattern.compile("Test unit written to (.+)");

  private static final List<String> INSTRUMENTATION_OPTIONS =
      List.of(
          "--instrumentation_includes=dev.rowan.**",
          "--instrumentation_excludes=dev.rowan.proto.**",
          "--custom_hook_includes=dev.rowan.**",
          "--custom_hook_excludes=dev.rowan.proto.**",
          // The path traversal hook is disabled because the fuzzed options may legitimately name
          // any file. The regex hooks are disabled because they exceed the memory limit.
          "--disabled_hooks=com.code_intelligence.jazzer.sanitizers.FilePathTraversal"
              + File.pathSeparator
              + "com.code_intelligence.jazzer.sanitizers.RegexRoadblocks");

  private final FuzzContract target;
  private final Duration timeout;
  private final Path directory;

  /**
   * Creates a fuzzing run. The timeout applies to each input, and is rounded down to whole seconds.
   */
  JazzerRun(FuzzContract target, Duration timeout) {
    this.target = target;
    this.timeout = timeout;
    this.directory = Path.of("target", "fuzz", target.getClass().getSimpleName()).toAbsolutePath();
  }

  /** Fuzzes for the given time, or until an input fails. */
  void fuzz(int seed, Duration time) throws Exception {
    Path corpus = recreateDirectory("corpus");
    List<byte[]> samples = target.inputs();
    for (int i = 0; i < samples.size(); i++) {
      Files.write(corpus.resolve("sample-" + i), samples.get(i));
    }
    List<String> arguments = new ArrayList<>();
    arguments.add("-seed=" + Integer.toUnsignedString(seed));
    arguments.add("-max_total_time=" + time.toSeconds());
    // Keep samples in the corpus even if they add no coverage.
    arguments.add("-keep_seed=1");
    // Reloading the corpus every second would make the generated inputs depend on timing.
    arguments.add("-reload=0");
    if (!target.tokens().isEmpty()) {
      arguments.add("-dict=" + dictionary());
    }
    arguments.add(corpus.toString());
    run(arguments);
  }

  /** Replays a single input, with the same limits as a fuzzing run. */
  void replay(Path input) throws Exception {
    run(List.of(input.toAbsolutePath().toString()));
  }

  /** Writes the target's tokens in libFuzzer's format. */
  private Path dictionary() throws IOException {
    HexFormat escaped = HexFormat.of().withPrefix("\\x");
    Stream<String> lines =
        target.tokens().stream().map(token -> '"' + escaped.formatHex(token.getBytes(UTF_8)) + '"');
    return Files.write(directory.resolve("tokens"), lines.toList());
  }

  private void run(List<String> arguments) throws IOException, InterruptedException {
    Path work = recreateDirectory("work");
    Path log = directory.resolve("jazzer.log");
    Process jazzer =
        new ProcessBuilder(command(work, arguments))
            .directory(work.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      if (jazzer.waitFor() != 0) {
        throw new AssertionError(failure(new String(Files.readAllBytes(log), UTF_8)));
      }
    } finally {
      jazzer.destroyForcibly();
    }
  }

  private List<String> command(Path work, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-XX:+UseSerialGC",
            "-Xmn32m",
            "-XX:-OmitStackTraceInFastThrow",
            "-XX:+EnableDynamicAgentLoading",
            "-Djdk.attach.allowAttachSelf=true",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-Dio.netty.jfr.enabled=false",
            "-Djava.io.tmpdir=" + work,
            "-D" + JazzerTarget.PROPERTY + "=" + target.getClass().getName(),
            "-cp",
            classPath(),
            "com.code_intelligence.jazzer.Jazzer",
            "--target_class=" + JazzerTarget.class.getName(),
            "-timeout=" + timeout.toSeconds(),
            "-artifact_prefix=" + directory + File.separator));
    command.addAll(INSTRUMENTATION_OPTIONS);
    command.addAll(arguments);
    return command;
  }

  /**
   * Returns the class path without the signed JARs of Bouncy Castle and bcrypt, which Jazzer is
   * slow to open.
   */
  private static String classPath() {
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> !entry.contains("bouncycastle") && !entry.contains("/at/favre/"))
        .collect(Collectors.joining(File.pathSeparator));
  }

  private String failure(String log) throws IOException {
    Matcher finding = FINDING.matcher(log);
    String report = finding.find() ? log.substring(finding.start()) : log;
    Matcher written = WRITTEN.matcher(report);
    if (!written.find()) {
      return "Jazzer failed:\n" + report;
    }
    Path input = Path.of(written.group(1));
    return """
    repeat it with ./mvnw test -Dtest=%s -Drowan.fuzz.input=%s
    %s
    The input in Base64: %s\
    """
        .formatted(
            target.getClass().getSimpleName(),
            input,
            report,
            Base64.getEncoder().encodeToString(Files.readAllBytes(input)));
  }

  private Path recreateDirectory(String name) throws IOException {
    Path subdirectory = directory.resolve(name);
    if (Files.exists(subdirectory)) {
      try (Stream<Path> all = Files.walk(subdirectory)) {
        for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
    return Files.createDirectories(subdirectory);
  }
}
