package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a log that contains an entry larger than a member's entry size limit. */
final class EntryLimitTest {

  private static final RaftConfig.Limits LOW =
      new RaftConfig.Limits(1 << 10, 100, 1 << 20, 10_000, 5_000, 4 << 20);

  private static final String LARGE = "x".repeat(2 << 20);

  @TempDir Path directory;

  @Test
  void laggingMemberCatchesUpAfterEntryLimitIsLowered() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory)) {
      cluster.write("small");
      cluster.awaitReplicated("small");
      cluster.close(3);
      cluster.write(LARGE);
      cluster.close(1);
      cluster.close(2);

      cluster.limits(LOW);
      for (long id = 1; id <= 3; id++) {
        cluster.open(id, RaftConfig.Start.NEW);
      }

      cluster.write("after");
      cluster.awaitReplicated("after");
      assertThat(cluster.ledger(3).texts()).hasSize(3);
    }
  }

  @Test
  void memberWithLowerEntryLimitJoinsFromSnapshot() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.write(LARGE);

      cluster.limits(LOW).open(2, RaftConfig.Start.JOIN);
      Cluster.get(cluster.member(1).addLearner(2, cluster.address(2)));

      cluster.write("after");
      cluster.awaitReplicated("after");
      assertThat(cluster.ledger(2).installs()).isOne();
    }
  }
}
