package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.PeerProxy;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests three members whose incoming bandwidth is limited to two megabytes per second each. */
@Suite.Quorum
class SlowNetworkTest {
  private static final long BYTES_PER_SECOND = 2_000_000;

  @TempDir Path directory;
  private final List<PeerProxy> proxies = new ArrayList<>();
  private Cluster cluster;

  @BeforeEach
  void open() throws Exception {
    cluster =
        new Cluster(directory)
            .timing(
                new RaftConfig.Timing(
                    Duration.ofMillis(50), Duration.ofSeconds(1), Cluster.PATIENCE));
    for (long id = 1; id <= 3; id++) {
      InetSocketAddress listen = Ports.freeAddress();
      PeerProxy proxy = new PeerProxy(listen);
      proxy.limitBandwidth(BYTES_PER_SECOND);
      proxies.add(proxy);
      cluster.register(id, listen, proxy.address());
    }
    for (long id = 1; id <= 3; id++) {
      cluster.open(id, RaftConfig.Start.NEW);
    }
  }

  @AfterEach
  void close() throws Exception {
    cluster.close();
    for (PeerProxy proxy : proxies) {
      proxy.close();
    }
  }

  /**
   * Sending the entry takes four seconds, whereas an election starts after at most three seconds
   * without a heartbeat.
   */
  @Test
  void replicatingLargeEntryDoesNotTriggerElection() throws Exception {
    long term = cluster.write("before").term();
    long leader = cluster.awaitLeader();
    String large = "x".repeat(RaftConfig.Limits.DEFAULT.entryBytesMax());

    LogPosition written = Cluster.get(cluster.propose(leader, large));

    assertThat(written.term()).isEqualTo(term);
    cluster.awaitReplicated(large);
    for (long id : cluster.open()) {
      assertThat(cluster.member(id).status().term()).isEqualTo(term);
    }
  }
}
