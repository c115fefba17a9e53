package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Server;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs etcd's Go client against Rowan. Every check that passes on etcd must also pass here. */
@Suite.Ci
final class ClientV3IT {
  private static final String PROGRESS_INTERVAL = "1s";

  @Test
  void allGoClientChecksPass() {
    try (Server server =
        Embedded.overSqlite("--watch-progress-notify-interval=" + PROGRESS_INTERVAL)) {
      List<String> arguments =
          List.of("-endpoint", "127.0.0.1:" + server.port(), "-progress-notify", PROGRESS_INTERVAL);

      String output = Program.run(GoProgram.CLIENTCHECK, "", arguments).output();

      assertThat(output.lines().filter(line -> line.startsWith("FAIL"))).as(output).isEmpty();
      assertThat(output.lines().filter(line -> line.startsWith("ok "))).hasSizeGreaterThan(82);
    }
  }
}
