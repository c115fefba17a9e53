package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.PeerProxy;
import dev.rowan.harness.Ports;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the first election of a new quorum whose members start one after the other. */
class FirstElectionTest {
  private static final RaftConfig.Timing LONG_ELECTIONS =
      new RaftConfig.Timing(Duration.ofMillis(50), Duration.ofSeconds(30), Duration.ofSeconds(60));

  @TempDir Path directory;

  /** The second member cannot reach the first one, so only the first can be elected. */
  @Test
  void firstElectionStartsAsSoonAsMajorityIsRunning() throws Exception {
    InetSocketAddress listen = Ports.freeAddress();
    InetSocketAddress second = Ports.freeAddress();
    try (PeerProxy proxy = new PeerProxy(listen);
        PeerProxy back = new PeerProxy(second);
        Cluster cluster = new Cluster(directory).timing(LONG_ELECTIONS)) {
      proxy.cut(2);
      cluster.register(1, listen, proxy.address());
      cluster.register(2, second, back.address());
      cluster.register(3, Ports.freeAddress());

      cluster.open(1, RaftConfig.Start.NEW);
      cluster.open(2, RaftConfig.Start.NEW);

      assertThat(cluster.awaitLeader()).isEqualTo(1);
    }
  }
}
