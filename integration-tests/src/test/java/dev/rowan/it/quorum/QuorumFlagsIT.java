package dev.rowan.it.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that contradictory cluster flags make both etcd and Rowan exit with the same error message
 * (CFG-2).
 */
@Suite.Quorum
final class QuorumFlagsIT {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "--name=x --initial-cluster=a=http://127.0.0.1:1 | couldn't find local name \"x\" in the"
            + " initial cluster configuration",
        "--name=a --initial-cluster=b=http://127.0.0.1:1,a=http://127.0.0.1:1"
            + " --initial-advertise-peer-urls=http://127.0.0.1:1 | initial cluster"
            + " a=http://127.0.0.1:1,b=http://127.0.0.1:1 has duplicate url",
        "--name=a --initial-cluster=a=http://127.0.0.1:1"
            + " --initial-advertise-peer-urls=http://127.0.0.1:2 | --initial-cluster has"
            + " a=http://127.0.0.1:1 but missing from"
            + " --initial-advertise-peer-urls=http://127.0.0.1:2",
        "--name=a --initial-cluster=a=http://127.0.0.1:1"
            + " --initial-advertise-peer-urls=http://127.0.0.1:1,http://127.0.0.1:2 |"
            + " --initial-advertise-peer-urls has http://127.0.0.1:2 but missing from"
            + " --initial-cluster=a=http://127.0.0.1:1"
      })
  void contradictoryFlagsFailWithSameMessageAsEtcd(String line, String words) {
    String[] flags = (line + " --listen-peer-urls=http://127.0.0.1:" + Ports.free()).split(" ");

    assertThat(rejection(etcd(flags))).contains(words);
    assertThat(rejection(rowan(flags))).contains(words);
  }

  private static ServerProcess rowan(String... flags) {
    return Rowan.launch("sqlite://" + Server.newDirectory("rowan").resolve("rowan.db"), flags);
  }

  private static ServerProcess etcd(String... flags) {
    Path directory = Server.newDirectory("etcd");
    String clientUrl = "http://127.0.0.1:" + Ports.free();
    List<String> command =
        new ArrayList<>(
            List.of(
                GoBinaries.path(GoProgram.ETCD).toString(),
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + clientUrl,
                "--advertise-client-urls=" + clientUrl));
    command.addAll(Arrays.asList(flags));
    return ServerProcess.start(command, directory.resolve("log"));
  }

  /** Waits for the process to exit with an error, and returns its log. */
  private static String rejection(ServerProcess process) {
    try (process) {
      assertThat(process.awaitExit()).isNotZero();
      return process.log().replace("\\\"", "\"");
    }
  }
}
