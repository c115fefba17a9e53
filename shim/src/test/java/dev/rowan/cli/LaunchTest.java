package dev.rowan.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.rowan.harness.Exec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the launcher script, running echo instead of Java. */
final class LaunchTest {
  private static final String SCRIPT =
      ". src/main/launcher/launch.sh && launch echo options jar native sqlite cache \"$@\"";

  /** Returns the arguments that Java would receive after the name of the main class. */
  private static String launched(String name, String... arguments) {
    List<String> command = new ArrayList<>(List.of("sh", "-euc", SCRIPT, name));
    command.addAll(List.of(arguments));
    String output = Exec.output(new ProcessBuilder(command));
    return output.replaceFirst("(?s).* dev\\.rowan\\.cli\\.Main ?", "").strip();
  }

  @ParameterizedTest
  @CsvSource({
    "/usr/local/bin/kine, kine",
    "kine, kine",
    "/usr/local/bin/etcd, ''",
    "/opt/kine/bin/rowan, ''",
    "/opt/rowan/bin/rowan, ''"
  })
  void launcherInvokedAsKineRunsKineCommand(String name, String command) {
    assertThat(launched(name)).isEqualTo(command);
  }

  @Test
  void memberDataDirectorySelectsQuorumClassCache(@TempDir Path data) throws IOException {
    String script = ". src/main/launcher/launch.sh && echo $kind";
    var launch = new ProcessBuilder("sh", "-euc", script, "rowan", "--data-dir", data.toString());
    assertThat(Exec.output(launch)).isEqualTo("alone\n");

    Files.createFile(Files.createDirectory(data.resolve("raft")).resolve("member"));

    assertThat(Exec.output(launch)).isEqualTo("quorum\n");
  }

  /**
   * Java falls back to the C locale if a locale is missing, and then prints question marks for
   * non-ASCII characters.
   */
  @ParameterizedTest
  @CsvSource({"LANG, ''", "LANG, C", "LANG, xx_XX.UTF-8", "LC_TIME, xx_XX.UTF-8"})
  @EnabledOnOs(value = OS.LINUX, disabledReason = "on macOS, Java uses UTF-8 in every locale")
  void launcherSelectsUtf8WhenLocaleIsCOrMissing(
      String variable, String locale, @TempDir Path directory) throws IOException {
    Path java = script(directory.resolve("java"), "exec locale charmap 2>&1");
    ProcessBuilder launch =
        new ProcessBuilder(
            "sh", "-euc", ". src/main/launcher/launch.sh && launch " + java + " o j n s c");
    launch.environment().keySet().removeIf(name -> name.startsWith("LC_"));
    launch.environment().put(variable, locale);

    assertThat(Exec.output(launch)).isEqualTo("UTF-8\n");
  }

  @Test
  void launcherDisablesTranslationOfSystemErrors(@TempDir Path directory) throws IOException {
    String java = script(directory.resolve("java"), "cat /missing 2>&1 || true").toString();
    var direct = new ProcessBuilder(java);
    var launch =
        new ProcessBuilder(
            "sh", "-euc", ". src/main/launcher/launch.sh && launch $0 o j n s c", java);
    for (ProcessBuilder each : List.of(direct, launch)) {
      each.environment().put("LC_ALL", "C.UTF-8");
      each.environment().put("LANGUAGE", "de");
    }
    assumeThat(Exec.output(direct)).as("the C library's German messages").contains("Datei");

    assertThat(Exec.output(launch)).contains("No such file or directory");
  }

  @ParameterizedTest
  @CsvSource({
    "0::/a/b, a/b/memory.max, 134217728, 128",
    "0::/a/b, a/memory.max, 134217728, 128",
    "0::/, memory.max, 134217728, 128",
    "0::/a/b, a/b/memory.max, max, 1024",
    "0::/a/b, c/memory.max, 134217728, 1024",
    "4:memory:/docker/1, memory/memory.limit_in_bytes, 268435456, 256",
    "4:memory:/a, memory/a/memory.limit_in_bytes, 9223372036854771712, 1024"
  })
  void memoryIsTheLowestOfAllLimits(
      String group, String file, String limit, int mib, @TempDir Path root) throws IOException {
    write(root.resolve("proc/meminfo"), "MemTotal:  1048576 kB\nMemFree: 1 kB");
    write(root.resolve("proc/self/cgroup"), "5:cpu:/\n" + group);
    write(root.resolve("sys/fs/cgroup/" + file), limit);
    String script = ". src/main/launcher/launch.sh && read_memory \"$0\" && echo $memory";

    assertThat(Exec.output("sh", "-euc", script, root.toString())).isEqualTo(mib + "\n");
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', 128, @options @lib/small.options -XX:MinRAMPercentage=28",
    "'', -Xmx90m, 256, @options @lib/small.options -XX:MinRAMPercentage=50 -Xmx90m",
    "'', '', 257, @options",
    "'', -XX:-UseG1GC -XX:+UseZGC, 128, @options -XX:-UseG1GC -XX:-UseSerialGC -XX:-UseG1GC -XX:+UseZGC",
    "'', -XX:+UseSerialGC, 128, @options -XX:NewSize=4m -XX:-UseG1GC -XX:-UseSerialGC -XX:+UseSerialGC",
    "default, '', 128, @options",
    "small, '', 4096, @options @lib/small.options -XX:MinRAMPercentage=50",
    "tiny, '', 128, 'rowan: ROWAN_PROFILE must be small or default, not \"tiny\"'"
  })
  void profileDependsOnMemoryUnlessSetExplicitly(
      String profile, String javaOptions, int mib, String printed) {
    String script =
        ". src/main/launcher/launch.sh; read_memory() { memory=$0; };"
            + " launch echo options lib/jar native sqlite cache";

    String output =
        Exec.run(
                "env",
                "ROWAN_PROFILE=" + profile,
                "ROWAN_JAVA_OPTS=" + javaOptions,
                "sh",
                "-euc",
                script,
                Integer.toString(mib))
            .output();

    assertThat(output.replaceAll(" -Djava.io.tmpdir=\\S+|-Drowan.terminal.*", "").strip())
        .isEqualTo(printed);
  }

  @ParameterizedTest
  @CsvSource({"256, -XX:MinRAMPercentage=45", "383, -XX:MinRAMPercentage=50", "384, @options"})
  void memberLeavesMoreMemoryOutsideTheHeap(int mib, String lastFlag) {
    String script =
        ". src/main/launcher/launch.sh; read_memory() { memory=$0; };"
            + " unset ROWAN_PROFILE ROWAN_JAVA_OPTS; launch echo options lib/jar native sqlite cache";

    assertThat(Exec.output("sh", "-euc", script, Integer.toString(mib), "--initial-cluster=a"))
        .contains(lastFlag + " -Djava.io.tmpdir");
  }

  @ParameterizedTest
  @CsvSource({"'', /var/tmp", "/disk, /disk"})
  void temporaryFilesStayOutOfTmpUnlessTheUserChoosesIt(String variable, String directory) {
    String script =
        ". src/main/launcher/launch.sh; TMPDIR=$0 ROWAN_JAVA_OPTS=-Dlater;"
            + " launch echo options lib/jar native sqlite cache";

    assertThat(Exec.output("sh", "-euc", script, variable))
        .contains("-Djava.io.tmpdir=" + directory + " -Dlater");
  }

  /** A class cache that doesn't exist makes the JVM log an error. */
  @Test
  void jvmOnLargeHostKeepsCompressedPointersAndPrintsNothingToStandardOutput(
      @TempDir Path directory) throws Exception {
    Path errors = directory.resolve("errors");
    Process jvm =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "@src/main/launcher/jvm.options",
                "-XX:MaxRAM=128g",
                "-XX:AOTCache=" + directory.resolve("missing.aot"),
                "-XX:+PrintFlagsFinal",
                "-version")
            .redirectError(errors.toFile())
            .start();

    assertThat(jvm.getInputStream().readAllBytes()).isEmpty();
    assertThat(jvm.waitFor()).isZero();
    assertThat(Files.readString(errors))
        .contains("[error][aot]")
        .containsPattern("UseCompressedOops += true");
  }

  /** On macOS, the java binary on the PATH is a stub that doesn't belong to any JDK. */
  @Test
  void jdkIsFoundThroughJavaHomeToolOnMacOs(@TempDir Path directory) throws IOException {
    Path home = Files.createDirectories(directory.resolve("Temurin 25.jdk/Contents/Home"));
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
    script(home.resolve("bin/javac"), "");
    script(directory.resolve("bin/java"), "");
    script(directory.resolve("bin/java_home"), "[ \"$*\" = '-v 25+' ] && echo '" + home + "'");
    ProcessBuilder find = new ProcessBuilder("sh", "-euc", ". ../.mvn/jdk.sh; echo \"$JAVA_HOME\"");
    find.environment().remove("JAVA_HOME");
    find.environment().put("PATH", directory.resolve("bin") + ":" + System.getenv("PATH"));

    assertThat(Exec.output(find)).isEqualTo(home + "\n");
  }

  private static void write(Path file, String lines) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, lines + "\n");
  }

  private static Path script(Path file, String commands) throws IOException {
    write(file, "#!/bin/sh\n" + commands);
    assertThat(file.toFile().setExecutable(true)).isTrue();
    return file;
  }

  @Test
  void launcherPassesSubcommandFollowedByItsArguments() {
    assertThat(launched("/bin/kine", "--endpoint", "a b")).isEqualTo("kine --endpoint a b");
    assertThat(launched("/bin/rowan", "kine", "--debug")).isEqualTo("kine --debug");
  }
}
