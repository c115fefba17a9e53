package dev.rowan.packaging;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs external commands on the build host. */
final class Command {
  /**
   * Environment variables that would change how the JVM or Rowan runs. They are removed, because
   * packages must not depend on them.
   */
  private static final List<String> REMOVED_VARIABLES =
      List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", "JDK_AOT_VM_OPTIONS");

  private static final List<String> REMOVED_PREFIXES = List.of("ETCD_", "ROWAN_", "KINE_");

  /** The timeout of a command, which is long enough for a download over a slow network. */
  private static final int MINUTES_MAX = 15;

  private Command() {}

  /**
   * Runs a command and returns its standard output.
   *
   * @throws IOException if the command fails or times out
   */
  static String run(Path directory, Map<String, String> environment, List<String> command)
      throws IOException, InterruptedException {
    return run(directory, environment, command, false);
  }

  /** Runs a command and returns its standard output, followed by its standard error. */
  static String runWithErrors(Path directory, List<String> command)
      throws IOException, InterruptedException {
    return run(directory, Map.of("LC_ALL", "C"), command, true);
  }

  private static String run(
      Path directory, Map<String, String> environment, List<String> command, boolean withErrors)
      throws IOException, InterruptedException {
    Path output = Files.createTempFile("rowan-packaging", ".out");
    Path errors = Files.createTempFile("rowan-packaging", ".err");
    try {
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .directory(directory.toFile())
              .redirectOutput(output.toFile())
              .redirectError(errors.toFile());
      builder.environment().keySet().removeIf(Command::shouldRemove);
      builder.environment().putAll(environment);
      Process process = builder.start();
      process.getOutputStream().close();
      if (!process.waitFor(MINUTES_MAX, TimeUnit.MINUTES)) {
        process.destroyForcibly();
        throw new IOException(command + " took more than " + MINUTES_MAX + " minutes");
      }
      String printed = Files.readString(output, StandardCharsets.UTF_8);
      if (process.exitValue() != 0) {
        throw new IOException(
            command
                + " exited with status "
                + process.exitValue()
                + "\n"
                + printed
                + Files.readString(errors, StandardCharsets.UTF_8));
      }
      return withErrors ? printed + Files.readString(errors, StandardCharsets.UTF_8) : printed;
    } finally {
      Files.delete(output);
      Files.delete(errors);
    }
  }

  private static boolean shouldRemove(String variable) {
    return REMOVED_VARIABLES.contains(variable)
        || REMOVED_PREFIXES.stream().anyMatch(variable::startsWith);
  }
}
