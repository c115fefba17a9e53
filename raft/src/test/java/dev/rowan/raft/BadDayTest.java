package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import dev.rowan.raft.files.Peers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests failures in which members are down, or disks stall or lose files. */
@Suite.Ci
class BadDayTest {
  private static final RaftConfig.Limits SMALL_FILES =
      new RaftConfig.Limits(1 << 16, 1_000, 1 << 20, 10_000, 5_000, 4 << 10);

  @TempDir Path directory;

  @Test
  void leaderWhoseDiskStallsStepsDown() throws Exception {
    HeldDisk disk = new HeldDisk();
    try (Cluster cluster = Cluster.of(3, directory)) {
      cluster.write("before");
      long stalled = cluster.awaitLeader();
      cluster.member(stalled).measures().setObserver(disk);
      var _ = cluster.propose(stalled, "held");

      await().atMost(Cluster.PATIENCE).until(() -> cluster.awaitLeader() != stalled);

      cluster.write("after");
      disk.release();
      cluster.awaitReplicated("after");
    } finally {
      disk.release();
    }
  }

  /**
   * The leader's log still works, so proposals are committed, but its state machine doesn't apply
   * them, so it can't report their outcome.
   */
  @Test
  void leaderWhoseStateMachineStallsStepsDown() throws Exception {
    var timing =
        new RaftConfig.Timing(Duration.ofMillis(50), Duration.ofMillis(500), Duration.ofSeconds(2));
    try (Cluster cluster = new Cluster(directory).timing(timing).begin(3)) {
      cluster.write("before");
      long stalled = cluster.awaitLeader();

      synchronized (cluster.ledger(stalled)) {
        var _ = cluster.propose(stalled, "held");
        await().atMost(Cluster.PATIENCE).until(() -> cluster.awaitLeader() != stalled);
      }

      cluster.write("after");
      cluster.awaitReplicated("after");
    }
  }

  /** A write must complete while the leadership transfer is still pending. */
  @Test
  void pendingTransferToDeadMemberDoesNotBlockWrites() throws Exception {
    RaftConfig.Timing endless =
        new RaftConfig.Timing(Duration.ofMillis(50), Duration.ofSeconds(1), Duration.ofHours(1));
    try (Cluster cluster = new Cluster(directory).timing(endless).begin(3)) {
      long dead = cluster.aFollower();
      cluster.close(dead);
      cluster.write("it lacks this");
      RaftMember leader = cluster.member(cluster.awaitLeader());

      CompletableFuture<Void> justDied = leader.transferLeadership(dead);
      cluster.write("after one election timeout at most");
      CompletableFuture<Void> longDead = leader.transferLeadership(dead);
      cluster.write("at once");

      assertThat(List.of(justDied, longDead))
          .allMatch(moved -> !moved.isDone() || moved.isCompletedExceptionally());
    }
  }

  @Test
  void leaderStopsIfFollowerNeedsMissingLogFile() throws Exception {
    try (Cluster cluster =
        new Cluster(directory, SMALL_FILES, null).timing(Cluster.PATIENT).begin(3)) {
      long behind = cluster.aFollower();
      cluster.close(behind);
      for (int i = 0; i < 40; i++) {
        cluster.write(i + "-".repeat(1_000));
      }
      long leader = cluster.awaitLeader();
      cluster.close(leader);
      // After a restart, the member has only its newest log files in memory.
      cluster.open(leader, RaftConfig.Start.NEW);
      cluster.write("applied");
      leader = cluster.awaitLeader();
      RaftMember damaged = cluster.member(leader);
      try (Stream<Path> files = Files.walk(cluster.dir(leader))) {
        for (Path file : files.filter(each -> each.toString().matches(".*/log_.?.-.?.")).toList()) {
          Files.delete(file);
        }
      }

      cluster.open(behind, RaftConfig.Start.NEW);

      assertThat(Cluster.get(damaged.stopped())).asString().contains("Raft's log is damaged at");
      cluster.close(leader);
      cluster.write("after");
      cluster.awaitReplicated("after");
    }
  }

  @Test
  void memberThatLostItsDiskRecoversDataFromLeader() throws Exception {
    try (Cluster cluster = new Cluster(directory).timing(Cluster.PATIENT).begin(3)) {
      cluster.write("before");
      cluster.awaitReplicated("before");
      long lost = cluster.aFollower();
      cluster.close(lost);
      Directories.clear(cluster.dir(lost));

      cluster.open(lost, RaftConfig.Start.NEW);

      cluster.awaitReplicated("before");
    }
  }

  @Test
  void removalIsRejectedIfItWouldLeaveNoUpToDateMajority() throws Exception {
    RaftConfig.Timing impatient =
        new RaftConfig.Timing(Duration.ofMillis(50), Duration.ofSeconds(1), Duration.ofSeconds(3));
    try (Cluster cluster = new Cluster(directory).timing(impatient).begin(3)) {
      cluster.close(cluster.aFollower());
      cluster.write("the one that is down lacks this");
      long other = cluster.aFollower();

      assertThatThrownBy(() -> Cluster.get(cluster.member(cluster.awaitLeader()).remove(other)))
          .cause()
          .isInstanceOf(RaftException.ChangeRejected.class)
          .hasMessage("too few members would be up to date with the log after the change");
      cluster.write("after");
    }
  }

  /**
   * Ratis by itself would still be waiting for the first learner to catch up, and would drop both
   * that learner and the second membership change.
   */
  @Test
  void stoppedLearnerDoesNotPreventAnotherFromJoining() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      for (long id = 2; id <= 3; id++) {
        cluster.open(id, RaftConfig.Start.JOIN);
        Cluster.get(cluster.member(1).addLearner(id, cluster.address(id)));
        cluster.close(id);
        cluster.write("without " + id);
      }

      cluster.open(2, RaftConfig.Start.JOIN);

      cluster.awaitReplicated("without 3");
    }
  }

  /**
   * A leader sends the entry that adds a member only to that new member, and is then replaced by
   * another leader.
   */
  @Test
  void newMemberKeepsRunningIfItsAdditionIsNeverCommitted() throws Exception {
    try (Cluster cluster = new Cluster(directory);
        Cluster others = new Cluster(directory.resolve("others"));
        FakePeer leader = new FakePeer(cluster, RaftConfig.Start.JOIN)) {
      List<Peer> peers = cluster.config(1, RaftConfig.Start.NEW).peers();
      others.register(3, cluster.listen(3));
      others.open(3, RaftConfig.Start.NEW);
      others.write("without it");
      var _ = leader.append(1, -1, Peers.entry(new LogPosition(1, 0), peers));

      // Wait longer than two election timeouts, after which the member checks whether it has been
      // removed.
      await()
          .during(Cluster.QUICK.election().multipliedBy(5))
          .atMost(Cluster.PATIENCE)
          .until(() -> !cluster.member(1).stopped().isDone());
    }
  }
}
