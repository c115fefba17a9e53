package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Exec;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a server whose log collector has stopped reading. */
@Suite.Ci
final class BlockedLogIT {
  @Test
  @Timeout(120)
  void serverServesAndStopsWhileItsLogIsBlocked(@TempDir Path directory) throws IOException {
    String pipe = directory.resolve("pipe").toString();
    Exec.output("mkfifo", pipe);
    try (var _ = new RandomAccessFile(pipe, "rw");
        Server server =
            Rowan.overSqlite(
                "--log-outputs=" + pipe + ",stderr", "--warning-unary-request-duration=1ns")) {
      // dd fails once the pipe is full.
      Exec.output("sh", "-c", "! dd if=/dev/zero of=\"$0\" bs=1 oflag=nonblock", pipe);

      try (Client client = server.client()) {
        for (int i = 0; i < 3; i++) {
          client.kv().put(Requests.put("key", "value").build());
        }
      }

      assertThat(server.process().terminate()).isZero();
      assertThat(server.process().log()).contains("request stats", "stopping");
    }
  }
}
