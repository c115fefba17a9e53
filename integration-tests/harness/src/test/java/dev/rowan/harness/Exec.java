package dev.rowan.harness;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The result of a process that has exited. Use {@link ServerProcess} for processes that keep
 * running.
 *
 * @param status the exit status, or 127 if the process could not be started, as in a shell
 * @param output the combined standard output and standard error
 */
public record Exec(int status, String output) {
  private static final int NOT_STARTED = 127;

  /** The timeout for a command. It is long because kubecheck waits until namespaces are deleted. */
  private static final Duration RUN_TIMEOUT = Duration.ofMinutes(14);

  /** Runs a command that must succeed, and returns its output. */
  public static String output(String... command) {
    return output(new ProcessBuilder(command));
  }

  /** Runs a command that must succeed, and returns its output. */
  public static String output(ProcessBuilder command) {
    Exec ended = run(command, "");
    if (ended.failed()) {
      throw new IllegalStateException(
          command.command() + " ended with " + ended.status + ":\n" + ended.output);
    }
    return ended.output;
  }

  /** Runs a command that may fail. */
  public static Exec run(String... command) {
    return run(new ProcessBuilder(command), "");
  }

  /** Runs a command that may fail, passing the given string as its standard input. */
  public static Exec run(ProcessBuilder command, String input) {
    Process process;
    try {
      process = command.redirectErrorStream(true).start();
    } catch (IOException e) {
      return new Exec(NOT_STARTED, String.valueOf(e.getMessage()));
    }
    var _ =
        process
            .onExit()
            .orTimeout(RUN_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            .exceptionally(_ -> process.destroyForcibly());
    try {
      try (OutputStream in = process.getOutputStream()) {
        in.write(input.getBytes(StandardCharsets.UTF_8));
      }
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return new Exec(process.onExit().join().exitValue(), output);
    } catch (IOException e) {
      throw new UncheckedIOException(command.command().toString(), e);
    }
  }

  public boolean failed() {
    return status != 0;
  }
}
