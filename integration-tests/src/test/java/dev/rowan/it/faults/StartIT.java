package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Exec;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Launcher;
import dev.rowan.it.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the {@code ./rowan} launcher script as a user runs it from a clone that has already been
 * built.
 */
@Suite.Packages
final class StartIT {
  @Test
  void launcherExecsTheJvmAndExitsOnSigterm() {
    try (Server server = Launcher.start()) {
      ProcessHandle process = ProcessHandle.of(server.process().pid()).orElseThrow();
      assertThat(process.info().command().orElse("")).endsWith("/bin/java");
      assertThat(process.descendants()).isEmpty();
      assertThat(server.process().log()).doesNotContain("rowan: building");

      assertThat(server.process().terminate()).isZero();
    }
  }

  @Test
  void changedSourcesAreNotRebuiltWhileServerIsRunning(@TempDir Path directory) throws IOException {
    Path script = Launcher.copy(directory);
    try (Server server = Launcher.start(script)) {
      Files.createFile(directory.resolve("pom.xml"));

      ServerProcess second =
          ServerProcess.start(List.of(script.toString(), "--version"), directory.resolve("log"));

      assertThat(second.awaitExit()).isZero();
      assertThat(second.log())
          .contains("process " + server.process().pid() + " runs from it", "rowan Version")
          .doesNotContain("rowan: building");
    }
  }

  @Test
  void classCacheIsBuiltInBackgroundAndRebuiltIfInterrupted(@TempDir Path directory)
      throws IOException {
    Path script = Launcher.untrained(directory);
    Path lock = directory.resolve(".mvn/building");
    assertThat(Exec.output(script.toString(), "--help")).doesNotContain("rowan: ");
    assertThat(lock).doesNotExist();

    try (Server server = Launcher.start(script)) {
      assertThat(server.process().log()).contains("process " + trainer(lock).pid() + " prepares");
      assertThat(startWithAWrongFlag(script)).doesNotContain("waiting for", "prepares");
    } finally {
      endTraining(lock);
    }

    try {
      assertThat(startWithAWrongFlag(script)).contains("last training did not finish", "prepares");
    } finally {
      endTraining(lock);
    }
  }

  @Test
  void launcherSkipsTuningFlagThatJdkDoesNotSupport(@TempDir Path directory) throws IOException {
    String script = Launcher.untrained(directory).toString();
    Files.writeString(
        directory.resolve("shim/target/dist/jvm.options"),
        "-XX:RemovedLimit=1\n",
        StandardOpenOption.APPEND);

    assertThat(Exec.output(script, "--help"))
        .containsOnlyOnce("this JDK lacks")
        .contains("-XX:RemovedLimit=1", "Usage: rowan");
    assertThat(Exec.output("env", "ROWAN_JAVA_OPTS=-XX:+PrintCommandLineFlags", script, "--help"))
        .contains("-XX:+ExitOnOutOfMemoryError")
        .doesNotContain("this JDK lacks");
    assertThat(Exec.run("env", "ROWAN_JAVA_OPTS=-XX:+Mistyped", script, "--help").output())
        .contains("Unrecognized VM option");
  }

  private static String startWithAWrongFlag(Path script) {
    return Exec.run(script.toString(), "--wrong").output();
  }

  private static ProcessHandle trainer(Path lock) throws IOException {
    long pid = Long.parseLong(Files.readString(lock.resolve("pid")).strip());
    return ProcessHandle.of(pid).orElseThrow();
  }

  /**
   * Stops the background job that builds the AOT class cache. Only the process that the launcher
   * reported is signalled, but the job's JVM must exit too.
   */
  private static void endTraining(Path lock) throws IOException {
    ProcessHandle trainer = trainer(lock);
    ProcessHandle jvm =
        await()
            .until(() -> trainer.children().filter(StartIT::isJvm).findAny(), Optional::isPresent)
            .orElseThrow();
    trainer.destroy();
    await().until(() -> !Files.exists(lock) && !isJvm(jvm));
  }

  /**
   * Returns whether the process is a running JVM. Returns false for a process that has exited, even
   * if it hasn't been reaped yet.
   */
  private static boolean isJvm(ProcessHandle process) {
    return process.info().command().orElse("").endsWith("/bin/java");
  }

  /**
   * The shell builds the non-ASCII file name, because the test's own JVM may not have a suitable
   * locale.
   */
  @ParameterizedTest
  @ValueSource(strings = {"LC_ALL=C", "LC_ALL= LC_CTYPE= LANG=POSIX", "LC_ALL= LC_CTYPE= LANG="})
  void nonAsciiFileNamesWorkInPosixLocale(String locale) {
    Path directory = Server.newDirectory("locale");
    String script =
        "exec env "
            + locale
            + " \"$0\" export \"$1/snapshot\" --data-dir=\"$1/$(printf '\\346\\225\\260')\"";
    List<String> command =
        List.of("sh", "-c", script, Launcher.script().toString(), directory.toString());

    try (ServerProcess export = ServerProcess.start(command, directory.resolve("log"))) {
      assertThat(export.awaitExit()).isEqualTo(1);
      assertThat(export.log()).contains("the file is missing or empty: " + directory);
    }
  }
}
