package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.cli.Main;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Runs Rowan's commands inside the test's process. */
final class Commands {
  record Output(int status, String out, String err) {}

  private Commands() {}

  static Output run(String... args) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    int status =
        Main.run(
            List.of(args),
            Map.of(),
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8));
    return new Output(
        status, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }

  static Output succeeds(Output output) {
    assertThat(output.status()).as(output.err()).isZero();
    return output;
  }

  static void fails(Output output, String... parts) {
    assertThat(output.status()).as(output.out()).isNotZero();
    assertThat(output.err()).contains(parts);
  }
}
