package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import dev.rowan.raft.files.RaftDirectory;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests snapshots when disk space is short. A snapshot is as large as the store, and is written to
 * the same disk as the log.
 */
@Suite.Quorum
class SnapshotRoomTest {
  private static final RaftConfig.Limits SHORT_LOG = shortLog(1 << 20);

  /** Limits that reserve so much space for the log that no disk has room for a snapshot. */
  private static final RaftConfig.Limits NO_ROOM = shortLog(Long.MAX_VALUE / 2);

  @TempDir Path directory;

  private static RaftConfig.Limits shortLog(long waitingBytesMax) {
    return new RaftConfig.Limits(1 << 16, 1_000, waitingBytesMax, 20, 5, 4 << 10);
  }

  /**
   * Stops a follower and returns its id, after writing so many entries that the follower can't
   * catch up from the log.
   */
  private static long away(Cluster cluster) throws Exception {
    long away = cluster.aFollower();
    cluster.write("together");
    cluster.close(away);
    String filler = "-".repeat(200);
    for (int i = 0; i < 80; i++) {
      cluster.write(i + filler);
    }
    return away;
  }

  private static void awaitRejection(Cluster cluster, long id) {
    await()
        .atMost(Cluster.PATIENCE)
        .until(() ->
            cluster.member(id).measures().peers().values().stream()
                .anyMatch(peer -> peer.snapshotReceiveFailures() > 0));
  }

  @Test
  void followerLowOnSpaceRejectsSnapshotAndKeepsRunning() throws Exception {
    try (Cluster cluster = new Cluster(directory, SHORT_LOG, null).begin(3)) {
      long away = away(cluster);
      cluster.limits(NO_ROOM).open(away, RaftConfig.Start.NEW);
      awaitRejection(cluster, away);
      cluster.write("meanwhile");

      assertThat(cluster.member(away).stopped()).isNotDone();
      assertThat(new RaftDirectory(cluster.config(away, RaftConfig.Start.NEW)).snapshots())
          .isEmptyDirectory();
      cluster.close(away);
      cluster.limits(SHORT_LOG).open(away, RaftConfig.Start.NEW);
      cluster.awaitReplicated("meanwhile");
    }
  }

  @Test
  void leaderLowOnSpaceWritesNoSnapshotAndKeepsRunning() throws Exception {
    try (Cluster cluster = new Cluster(directory, NO_ROOM, null).begin(3)) {
      long away = away(cluster);
      cluster.open(away, RaftConfig.Start.NEW);
      awaitRejection(cluster, away);
      cluster.write("meanwhile");

      for (long id : cluster.open()) {
        assertThat(cluster.ledger(id).snapshots()).isZero();
        assertThat(cluster.member(id).stopped()).isNotDone();
      }
    }
  }

  @Test
  void followerRefusedByFullLeaderAsksNextLeaderImmediately() throws Exception {
    try (Cluster cluster = new Cluster(directory, NO_ROOM, null).begin(3)) {
      long away = away(cluster);
      long full = cluster.awaitLeader();
      long roomy = cluster.aFollower();
      cluster.close(roomy);
      cluster.limits(SHORT_LOG).open(roomy, RaftConfig.Start.NEW);
      makeLeader(cluster, full);
      cluster.open(away, RaftConfig.Start.NEW);
      awaitRejection(cluster, away);

      makeLeader(cluster, roomy);
      cluster.write("after");

      cluster.awaitReplicated("after");
    }
  }

  private static void makeLeader(Cluster cluster, long id) {
    await()
        .atMost(Cluster.PATIENCE)
        .ignoreExceptions()
        .until(() -> {
          long leader = cluster.awaitLeader();
          if (leader != id) {
            Cluster.get(cluster.member(leader).transferLeadership(id));
          }
          return leader == id;
        });
  }
}
