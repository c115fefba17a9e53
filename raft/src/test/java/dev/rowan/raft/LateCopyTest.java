package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import dev.rowan.raft.files.RaftDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a snapshot that arrives only after a new leader has already sent later entries. */
@Suite.Ci
class LateCopyTest {
  private static final RaftConfig.Limits LONG_LOG = log(1_000);
  private static final RaftConfig.Limits SHORT_LOG = log(5);

  @TempDir Path directory;

  private static RaftConfig.Limits log(int catchUpEntries) {
    return new RaftConfig.Limits(1 << 16, 1_000, 1 << 20, 20, catchUpEntries, 4 << 10);
  }

  private static void fill(Cluster cluster) throws Exception {
    String filler = "-".repeat(200);
    for (int i = 0; i < 80; i++) {
      cluster.write(i + filler);
    }
  }

  /** Blocks the installation of a received snapshot until the test lets it continue. */
  private static final class SlowSnapshot implements RaftMetrics.Observer {
    final CountDownLatch arrived = new CountDownLatch(1);
    final CountDownLatch released = new CountDownLatch(1);

    @Override
    public void synced(long nanos) {}

    @Override
    public void pingCompleted(long peerId, long nanos) {}

    @Override
    public void received(long nanos, long syncNanos) {
      arrived.countDown();
      try {
        released.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * If the member reverted to the snapshot's configuration, it could help to elect a leader that
   * the current quorum doesn't support.
   */
  @Test
  void configurationNewerThanSnapshotSurvivesRestart() throws Exception {
    CountDownLatch ready = new CountDownLatch(1);
    SlowSnapshot slow = new SlowSnapshot();
    try (Cluster cluster = new Cluster(directory, SHORT_LOG, null).begin(3)) {
      long leader = cluster.awaitLeader();
      List<Long> followers = cluster.open().stream().filter(id -> id != leader).toList();
      long next = followers.getFirst();
      long behind = followers.getLast();
      cluster.close(next);
      cluster.limits(LONG_LOG).open(next, RaftConfig.Start.NEW);
      cluster.awaitReplicated(writeMarker(cluster));
      cluster.close(behind);
      fill(cluster);
      cluster.ledger(leader).holdSnapshots(ready);
      cluster.limits(SHORT_LOG).open(behind, RaftConfig.Start.NEW).measures().setObserver(slow);
      ready.countDown();
      slow.arrived.await();

      Cluster.get(cluster.member(leader).transferLeadership(next));
      cluster.open(4, RaftConfig.Start.JOIN);
      Cluster.get(cluster.member(next).addLearner(4, cluster.address(4)));
      fill(cluster);
      cluster.awaitReplicated(writeMarker(cluster));
      slow.released.countDown();
      Path copies = new RaftDirectory(cluster.config(behind, RaftConfig.Start.NEW)).snapshots();
      await()
          .atMost(Cluster.PATIENCE)
          .untilAsserted(() -> {
            assertThat(cluster.member(behind).measures().of(leader).snapshotsReceived()).isOne();
            assertThat(copies).isEmptyDirectory();
          });
      assertThat(cluster.ledger(behind).installs()).isZero();

      // Close this member first. Otherwise a newly elected leader would resend the configuration to
      // it.
      cluster.close(behind);
      List.copyOf(cluster.open()).forEach(cluster::close);
      RaftMember restarted = cluster.open(behind, RaftConfig.Start.NEW);

      assertThat(restarted.peers()).extracting(Peer::id).containsExactly(1L, 2L, 3L, 4L);
    }
  }

  /**
   * The process exits after it has received the snapshot, but before the snapshot has replaced its
   * log.
   */
  @Test
  void snapshotDiscardsUncommittedConfiguration() throws Exception {
    try (Cluster cluster =
        new Cluster(directory, SHORT_LOG, null).timing(Cluster.PATIENT).begin(3)) {
      cluster.awaitReplicated(writeMarker(cluster));
      long alone = cluster.awaitLeader();
      RaftMember leader = cluster.member(alone);
      await()
          .atMost(Cluster.PATIENCE)
          .until(() ->
              leader.progress().stream()
                  .allMatch(other -> other.matchIndex() == leader.status().lastIndex()));
      List<Long> others = cluster.open().stream().filter(id -> id != alone).toList();
      others.forEach(cluster::close);
      for (int i = 0; i < 10; i++) {
        var _ = cluster.propose(alone, "lost" + i);
      }
      var _ = leader.remove(others.getFirst());
      await().atMost(Cluster.PATIENCE).until(() -> leader.peers().size() == 2);
      cluster.close(alone);
      cluster.timing(Cluster.QUICK);
      for (long other : others) {
        cluster.open(other, RaftConfig.Start.NEW);
      }
      fill(cluster);
      RaftMember failing = cluster.open(alone, RaftConfig.Start.NEW, Ledger::failInstall);
      assertThat(Cluster.get(failing.stopped())).isInstanceOf(StopReason.Failed.class);
      List.copyOf(cluster.open()).forEach(cluster::close);
      forgetMembers(cluster.dir(alone));

      RaftMember restarted = cluster.open(alone, RaftConfig.Start.NEW);

      assertThat(restarted.peers()).extracting(Peer::id).containsExactly(1L, 2L, 3L);
    }
  }

  /**
   * Simulates a process that exited before it wrote the snapshot's configuration to the log
   * directory.
   */
  private static void forgetMembers(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      Files.delete(files.filter(file -> file.endsWith("raft-meta.conf")).findFirst().orElseThrow());
    }
  }

  private static String writeMarker(Cluster cluster) throws Exception {
    cluster.write("together");
    return "together";
  }

  /** Ratis by itself would keep the old entries in a log file that extends past the snapshot. */
  @Test
  void entriesThatConflictWithSnapshotAreRemovedFromLog() throws Exception {
    RaftConfig.Limits oneFile = new RaftConfig.Limits(1 << 16, 1_000, 1 << 20, 20, 5, 1 << 20);
    try (Cluster cluster = new Cluster(directory, oneFile, null).timing(Cluster.PATIENT).begin(3)) {
      cluster.awaitReplicated(writeMarker(cluster));
      long alone = cluster.awaitLeader();
      List<Long> others = cluster.open().stream().filter(id -> id != alone).toList();
      others.forEach(cluster::close);
      for (int i = 0; i < 300; i++) {
        var _ = cluster.propose(alone, "lost" + i);
      }
      await().until(() -> logText(cluster.dir(alone)).contains("lost299"));
      cluster.close(alone);
      cluster.timing(Cluster.QUICK).limits(SHORT_LOG);
      for (long other : others) {
        cluster.open(other, RaftConfig.Start.NEW);
      }
      fill(cluster);

      cluster.limits(oneFile).open(alone, RaftConfig.Start.NEW);
      cluster.write("after");
      cluster.awaitReplicated("after");

      assertThat(cluster.ledger(alone).installs()).isOne();
      // Ratis deletes the old file in the background.
      await()
          .ignoreExceptions()
          .untilAsserted(() -> assertThat(logText(cluster.dir(alone))).doesNotContain("lost"));
    }
  }

  private static String logText(Path directory) throws IOException {
    StringBuilder text = new StringBuilder();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(each -> each.toString().contains("/log_")).toList()) {
        text.append(Files.readString(file, StandardCharsets.ISO_8859_1));
      }
    }
    return text.toString();
  }
}
