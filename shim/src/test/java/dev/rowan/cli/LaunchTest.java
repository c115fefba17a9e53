package dev.rowan.cli;

import static org.assertj.core.api.Assertions.assertThat;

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

/** The launcher script, with echo in the place of Java. */
final class LaunchTest {
  private static final String SCRIPT =
      ". src/main/launcher/launch.sh && launch echo options jar native sqlite cache \"$@\"";

  /** Returns what Java would get after the name of the main class. */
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
  void theNameKineStandsForItsCommand(String name, String command) {
    assertThat(launched(name)).isEqualTo(command);
  }

  @Test
  void aMembersDirectoryGetsTheCacheOfAQuorum(@TempDir Path data) throws IOException {
    String script = ". src/main/launcher/launch.sh && echo $kind";
    var launch = new ProcessBuilder("sh", "-euc", script, "rowan", "--data-dir", data.toString());
    assertThat(Exec.output(launch)).isEqualTo("alone\n");

    Files.createFile(Files.createDirectory(data.resolve("raft")).resolve("member"));

    assertThat(Exec.output(launch)).isEqualTo("quorum\n");
  }

  /** Java takes C for a locale that is missing, and prints question marks for letters. */
  @ParameterizedTest
  @CsvSource({"LANG, ''", "LANG, C", "LANG, xx_XX.UTF-8", "LC_TIME, xx_XX.UTF-8"})
  @EnabledOnOs(value = OS.LINUX, disabledReason = "on macOS, Java uses UTF-8 in every locale")
  void everyLetterCanBeReadAndWritten(String variable, String locale, @TempDir Path folder)
      throws IOException {
    Path java = script(folder.resolve("java"), "exec locale charmap 2>&1");
    ProcessBuilder launch =
        new ProcessBuilder(
            "sh", "-euc", ". src/main/launcher/launch.sh && launch " + java + " o j n s c");
    launch.environment().keySet().removeIf(name -> name.startsWith("LC_"));
    launch.environment().put(variable, locale);

    assertThat(Exec.output(launch)).isEqualTo("UTF-8\n");
  }

  /** The java on the PATH of macOS is a stub outside any JDK. */
  @Test
  void theJdkOfMacOsIsFound(@TempDir Path folder) throws IOException {
    Path home = Files.createDirectories(folder.resolve("Temurin 25.jdk/Contents/Home"));
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
    script(home.resolve("bin/javac"), "");
    script(folder.resolve("bin/java"), "");
    script(folder.resolve("bin/java_home"), "[ \"$*\" = '-v 25+' ] && echo '" + home + "'");
    ProcessBuilder find = new ProcessBuilder("sh", "-euc", ". ../.mvn/jdk.sh; echo \"$JAVA_HOME\"");
    find.environment().remove("JAVA_HOME");
    find.environment().put("PATH", folder.resolve("bin") + ":" + System.getenv("PATH"));

    assertThat(Exec.output(find)).isEqualTo(home + "\n");
  }

  private static Path script(Path file, String commands) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, "#!/bin/sh\n" + commands + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
    return file;
  }

  @Test
  void argumentsFollowTheCommand() {
    assertThat(launched("/bin/kine", "--endpoint", "a b")).isEqualTo("kine --endpoint a b");
    assertThat(launched("/bin/rowan", "kine", "--debug")).isEqualTo("kine --debug");
  }
}
