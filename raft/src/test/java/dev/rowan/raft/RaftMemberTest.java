package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftMemberTest {
  @TempDir Path directory;

  private static List<String> numbered(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
  }

  private static void proposeAll(Cluster cluster, long id, List<String> texts) throws Exception {
    List<CompletableFuture<LogPosition>> proposed = new ArrayList<>();
    for (String text : texts) {
      proposed.add(cluster.propose(id, text));
    }
    for (CompletableFuture<LogPosition> future : proposed) {
      Cluster.get(future);
    }
  }

  @Test
  void singleMemberAppliesEntriesInOrderAndResumesAfterRestart() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      proposeAll(cluster, 1, numbered("a", 100));
      long read = Cluster.get(cluster.member(1).readIndex());

      assertThat(cluster.ledger(1).texts()).isEqualTo(numbered("a", 100));
      assertThat(read).isGreaterThanOrEqualTo(100);
      assertThat(cluster.ledger(1).peers()).containsExactlyElementsOf(cluster.member(1).peers());

      cluster.close(1);
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("b");

      assertThat(cluster.ledger(1).texts()).startsWith("a0").endsWith("a99", "b").hasSize(101);
    }
  }

  @Test
  void concurrentProposalsAreAppliedInSameOrderOnAllMembers() throws Exception {
    try (Cluster cluster = new Cluster(directory).timing(Cluster.PATIENT).begin(3);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      long leader = cluster.awaitLeader();
      List<String> prefixes = List.of("a", "b", "c");
      List<Future<?>> all = new ArrayList<>();
      for (String prefix : prefixes) {
        all.add(
            threads.submit(() -> {
              proposeAll(cluster, leader, numbered(prefix, 200));
              return null;
            }));
      }
      for (Future<?> each : all) {
        each.get();
      }
      cluster.awaitReplicated("c199");

      assertThat(cluster.ledger(1).texts()).hasSize(600);
      for (String prefix : prefixes) {
        assertThat(cluster.ledger(2).texts())
            .filteredOn(text -> text.startsWith(prefix))
            .isEqualTo(numbered(prefix, 200));
      }
    }
  }

  @Test
  void proposalOnFollowerIsRejected() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory)) {
      long follower = cluster.aFollower();

      assertThat(cluster.propose(follower, "never").exceptionNow())
          .isInstanceOf(RaftException.NotProposed.class);
      cluster.write("after");
      cluster.awaitReplicated("after");
      assertThat(cluster.ledger(follower).texts()).containsExactly("after");
    }
  }

  @Test
  void retriesDuringLeadershipTransferAreAppliedExactlyOnce() throws Exception {
    try (Cluster cluster = new Cluster(directory).longElections().begin(3)) {
      cluster.write("x0");
      for (int i = 1; i < 100; i++) {
        if (i % 20 == 10) {
          // The transfer runs concurrently with the next proposals.
          var _ = cluster.member(cluster.awaitLeader()).transferLeadership(cluster.aFollower());
        }
        cluster.write("x" + i);
      }
      cluster.awaitReplicated("x99");

      assertThat(cluster.ledger(1).texts()).isEqualTo(numbered("x", 100));
    }
  }

  @Test
  void pendingProposalsOfStoppedLeaderAreAppliedAtMostOnce() throws Exception {
    try (Cluster cluster = new Cluster(directory).timing(Cluster.PATIENT).begin(3)) {
      long leader = cluster.awaitLeader();
      List<String> texts = numbered("x", 100);
      List<CompletableFuture<LogPosition>> proposed = new ArrayList<>();
      for (String text : texts) {
        proposed.add(cluster.propose(leader, text));
      }
      Cluster.get(proposed.get(20));
      cluster.close(leader);
      cluster.write("after");
      cluster.awaitReplicated("after");

      List<String> applied = cluster.ledger(cluster.awaitLeader()).texts();
      assertThat(applied).doesNotHaveDuplicates();
      for (int i = 0; i < texts.size(); i++) {
        assertThat(proposed.get(i)).isDone();
        if (!proposed.get(i).isCompletedExceptionally()) {
          assertThat(applied).contains(texts.get(i));
        } else if (proposed.get(i).exceptionNow() instanceof RaftException.Stopped) {
          assertThat(applied).doesNotContain(texts.get(i));
        } else {
          assertThat(proposed.get(i).exceptionNow())
              .isInstanceOf(RaftException.UnknownOutcome.class);
        }
      }
    }
  }

  @Test
  void readIndexCoversAllAcknowledgedEntries() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory)) {
      for (int i = 0; i < 30; i++) {
        long reader = 1L + i % 3;
        long written = cluster.write("w" + i).index();

        assertThat(Cluster.get(cluster.member(reader).readIndex())).isGreaterThanOrEqualTo(written);
      }
    }
  }

  @Test
  void leadershipTransferMakesTargetTheLeader() throws Exception {
    try (Cluster cluster = new Cluster(directory).longElections().begin(3)) {
      long leader = cluster.awaitLeader();
      long next = cluster.aFollower();
      Cluster.get(cluster.propose(leader, "before"));
      Cluster.get(cluster.member(leader).transferLeadership(next));

      assertThat(cluster.awaitLeader()).isEqualTo(next);
      assertThatThrownBy(() -> Cluster.get(cluster.member(leader).transferLeadership(leader)))
          .isInstanceOf(ExecutionException.class)
          .cause()
          .isInstanceOf(RaftException.ChangeRejected.class);
      cluster.write("after");
      cluster.awaitReplicated("after");
    }
  }

  @Test
  void proposalsAndReadsFailWithoutMajority() throws Exception {
    try (Cluster cluster = new Cluster(directory).timing(Cluster.IMPATIENT).begin(3)) {
      long leader = cluster.awaitLeader();
      for (long id = 1; id <= 3; id++) {
        if (id != leader) {
          cluster.close(id);
        }
      }
      await().atMost(Cluster.PATIENCE).until(() -> cluster.member(leader).status().leaderId() == 0);
      CompletableFuture<LogPosition> proposed = cluster.propose(leader, "never");
      CompletableFuture<Long> read = cluster.member(leader).readIndex();

      assertThatThrownBy(() -> Cluster.get(proposed))
          .cause()
          .isInstanceOf(RaftException.NotProposed.class);
      assertThatThrownBy(() -> Cluster.get(read))
          .cause()
          .isInstanceOf(RaftException.NoLeader.class);
    }
  }

  @Test
  void proposalsBeyondCountOrSizeLimitAreRejected() throws Exception {
    RaftConfig.Limits limits = new RaftConfig.Limits(1000, 10, 5000, 10_000, 5_000, 1 << 20);
    HeldDisk disk = new HeldDisk();
    try (Cluster cluster = new Cluster(directory, limits, null).begin(1)) {
      cluster.write("before");
      cluster.member(1).measures().setObserver(disk);
      List<CompletableFuture<LogPosition>> taken =
          numbered("n", 10).stream().map(text -> cluster.propose(1, text)).toList();

      assertThat(taken).noneMatch(CompletableFuture::isDone);
      assertThat(cluster.propose(1, "eleventh").exceptionNow())
          .isInstanceOf(RaftException.Busy.class);
      assertThatThrownBy(() -> cluster.propose(1, "x".repeat(1001)))
          .isInstanceOf(IllegalArgumentException.class);
      disk.release();
      for (CompletableFuture<LogPosition> each : taken) {
        Cluster.get(each);
      }
    } finally {
      disk.release();
    }
  }

  @Test
  void entryOfMaximumSizeIsAccepted() throws Exception {
    int bytes = 65 << 20;
    RaftConfig.Limits limits = new RaftConfig.Limits(bytes, 10, bytes, 10_000, 5_000, 4 << 20);
    try (Cluster cluster = new Cluster(directory, limits, null).begin(1)) {
      Cluster.get(cluster.propose(1, "x".repeat(bytes)));

      assertThat(cluster.ledger(1).texts()).singleElement().asString().hasSize(bytes);
    }
  }

  @Test
  void stateMachineFailureStopsMember() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      var _ = cluster.propose(1, "fail");

      StopReason stop = Cluster.get(cluster.member(1).stopped());
      assertThat(stop).isInstanceOf(StopReason.Failed.class);
      assertThat(((StopReason.Failed) stop).cause()).hasMessage("as told");
      await()
          .atMost(Cluster.PATIENCE)
          .until(() -> cluster.propose(1, "more").isCompletedExceptionally());
    }
  }
}
