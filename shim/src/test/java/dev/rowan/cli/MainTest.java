package dev.rowan.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.cli.warmup.Warmup;
import dev.rowan.harness.ChildJvm;
import dev.rowan.harness.Exec;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MainTest {

  /**
   * A library that is first needed late in startup, when the store's threads are already running.
   */
  private static final String LATE_LIBRARY = "grpc-inprocess";

  @TempDir Path directory;

  @Test
  void errorDuringStartupTerminatesTheProcess() throws Exception {
    Exec server =
        runWithoutLateLibrary(
            Main.class,
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:0");

    assertThat(server.status()).isEqualTo(1);
    assertThat(server.output()).contains("\"level\":\"fatal\"", "NoClassDefFoundError");
  }

  /** The launcher holds its build lock until the training exits, and only then retries it. */
  @Test
  void errorDuringTrainingTerminatesTheProcess() {
    Exec training = runWithoutLateLibrary(Warmup.class, "alone");

    assertThat(training.status()).isEqualTo(1);
    assertThat(training.output()).contains("NoClassDefFoundError");
  }

  /** Truncated output, such as half of a manifest, must not be mistaken for complete output. */
  @Test
  void commandFailsIfOutputCannotBeWritten() {
    PrintStream full =
        new PrintStream(
            new OutputStream() {
              @Override
              public void write(int b) throws IOException {
                throw new IOException("No space left on device");
              }
            },
            false,
            UTF_8);
    var errors = new ByteArrayOutputStream();

    int status =
        Main.run(List.of("--version"), Map.of(), full, new PrintStream(errors, true, UTF_8));

    assertThat(status).isEqualTo(1);
    assertThat(errors.toString(UTF_8))
        .isEqualTo("rowan: the output is incomplete because it could not be written\n");
  }

  private Exec runWithoutLateLibrary(Class<?> main, String... arguments) {
    List<String> options =
        List.of("-Djava.io.tmpdir=" + directory, "-cp", classPathWithout(LATE_LIBRARY));
    return Exec.run(ChildJvm.command(options, main, arguments));
  }

  private static String classPathWithout(String library) {
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
        .filter(entry -> !entry.contains(library))
        .collect(Collectors.joining(File.pathSeparator));
  }
}
