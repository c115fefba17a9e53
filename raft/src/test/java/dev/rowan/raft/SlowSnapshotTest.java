package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a member catches up although the log advances while a large snapshot is being
 * transferred.
 */
@Suite.Quorum
class SlowSnapshotTest {
  /** Limits that persist the state and delete old entries once every 20 entries. */
  private static final RaftConfig.Limits SHORT_LOG =
      new RaftConfig.Limits(1 << 16, 1_000, 1 << 20, 20, 5, 4 << 10);

  private static final int ENTRIES = 100;

  @TempDir Path directory;

  private static void write(Cluster cluster, String prefix) throws Exception {
    for (int i = 0; i < ENTRIES; i++) {
      cluster.write(prefix + i + "-".repeat(200));
    }
  }

  private static int snapshots(Cluster cluster) {
    return cluster.open().stream().mapToInt(id -> cluster.ledger(id).snapshots()).sum();
  }

  @Test
  void memberCatchesUpFromSingleSnapshotWhileLogAdvances() throws Exception {
    CountDownLatch copied = new CountDownLatch(1);
    try (Cluster cluster =
        new Cluster(directory, SHORT_LOG, null).timing(Cluster.PATIENT).begin(3)) {
      long laggingId = cluster.aFollower();
      cluster.close(laggingId);
      write(cluster, "before");
      cluster.open().forEach(id -> cluster.ledger(id).holdSnapshots(copied));

      cluster.open(laggingId, RaftConfig.Start.NEW);
      await().atMost(Cluster.PATIENCE).until(() -> snapshots(cluster) == 1);
      write(cluster, "meanwhile");
      copied.countDown();
      cluster.write("after");

      cluster.awaitReplicated("after");
      assertThat(cluster.ledger(laggingId).installs()).isEqualTo(1);
    }
  }
}
