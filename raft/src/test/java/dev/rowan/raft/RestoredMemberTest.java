package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a member that starts from a restored state while the other members start empty. */
@Suite.Ci
class RestoredMemberTest {
  /**
   * Timing under which members respond to each other within two heartbeats, even on a busy machine.
   */
  private static final RaftConfig.Timing SLOW_HEARTBEATS =
      new RaftConfig.Timing(Duration.ofMillis(400), Duration.ofSeconds(2), Cluster.PATIENCE);

  @TempDir Path directory;

  @Test
  void membersWithoutDataWaitUntilMajorityIsRestored() throws Exception {
    try (Cluster cluster = new Cluster(directory).timing(SLOW_HEARTBEATS)) {
      for (long id = 1; id <= 3; id++) {
        cluster.register(id, Ports.freeAddress());
      }
      restore(cluster, 1);
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.open(2, RaftConfig.Start.NEW);
      awaitTerm(cluster, 2);
      cluster.open(3, RaftConfig.Start.NEW);
      await()
          .during(SLOW_HEARTBEATS.election())
          .atMost(Cluster.PATIENCE)
          .until(() -> cluster.member(3).status().lastIndex() < 0);

      cluster.close(2);
      restore(cluster, 2);
      cluster.open(2, RaftConfig.Start.NEW);

      cluster.write("after");
      cluster.awaitReplicated("after");
      assertThat(cluster.ledger(3).texts()).containsExactly("restored", "after");
    }
  }

  private static void restore(Cluster cluster, long id) throws Exception {
    Files.createDirectories(cluster.dir(id));
    Ledger.seed(cluster.dir(id).resolve("ledger"), "restored");
  }

  /** Waits until a member has advanced to the term in which the restored member is campaigning. */
  private static void awaitTerm(Cluster cluster, long id) {
    await().atMost(Cluster.PATIENCE).until(() -> cluster.member(id).status().term() > 0);
  }
}
