package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Directories;
import dev.rowan.harness.PeerProxy;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.raft.files.RaftDirectory;
import dev.rowan.raft.files.ReceivedSnapshot;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Suite.Ci
class MembershipTest {
  /**
   * Limits that retain very little of the log, so that a member that has been down needs a
   * snapshot.
   */
  private static final RaftConfig.Limits SHORT_LOG =
      new RaftConfig.Limits(1 << 16, 1_000, 1 << 20, 20, 5, 4 << 10);

  @TempDir Path directory;

  @Test
  void clusterGrowsFromOneMemberToThree() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.write("alone");
      for (long id = 2; id <= 3; id++) {
        cluster.open(id, RaftConfig.Start.JOIN);
        cluster.addVoter(id);
      }
      cluster.write("three");
      cluster.awaitReplicated("three");

      assertThat(cluster.member(3).peers()).extracting(Peer::id).containsExactly(1L, 2L, 3L);
      await()
          .atMost(Cluster.PATIENCE)
          .untilAsserted(() ->
              assertThat(cluster.ledger(2).peers())
                  .containsExactlyElementsOf(cluster.member(1).peers()));

      cluster.close(1);
      cluster.write("without the first");
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.awaitReplicated("without the first");
    }
  }

  @Test
  void invalidMembershipChangesAreRejected() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      assertThatThrownBy(
              () -> Cluster.get(cluster.member(1).addLearner(2, Cluster.text(Ports.freeAddress()))))
          .cause()
          .isInstanceOf(RaftException.ChangeRejected.class)
          .hasMessageContaining("is unreachable");
      assertThatThrownBy(() -> Cluster.get(cluster.member(1).addLearner(1, "127.0.0.1:1")))
          .cause()
          .hasMessage("it is already a member");
      assertThatThrownBy(() -> Cluster.get(cluster.member(1).remove(1)))
          .cause()
          .hasMessage("it is the only voter");
      assertThatThrownBy(() -> Cluster.get(cluster.member(1).promote(1)))
          .cause()
          .hasMessage("it is not a learner");
    }
  }

  /** Nothing responds at the new member's address for longer than an election timeout. */
  @Test
  void slowlyRespondingMemberIsStillAdded() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory);
        ServerSocket slow = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      cluster.open(2, RaftConfig.Start.JOIN);
      String address = Cluster.text((InetSocketAddress) slow.getLocalSocketAddress());
      CompletableFuture<Void> added = cluster.member(1).addLearner(2, address);
      assertThatThrownBy(() -> added.get(1, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);

      try (PeerProxy proxy = new PeerProxy(slow, cluster.member(2).address())) {
        Cluster.get(added);

        assertThat(cluster.member(1).peers())
            .last()
            .extracting(Peer::address)
            .isEqualTo(Cluster.text(proxy.address()));
      }
    }
  }

  @Test
  void learnerCatchesUpAndIsPromoted() throws Exception {
    try (Cluster cluster = new Cluster(directory).longElections().begin(1)) {
      cluster.write("before");
      cluster.open(2, RaftConfig.Start.JOIN);
      Cluster.get(cluster.member(1).addLearner(2, cluster.address(2)));
      cluster.awaitReplicated("before");

      assertThat(cluster.member(2).status().learner()).isTrue();
      assertThat(cluster.member(1).peers())
          .last()
          .extracting(Peer::role)
          .isEqualTo(Peer.Role.LEARNER);
      cluster.write("from the learner");
      cluster.awaitReplicated("from the learner");
      assertThat(Cluster.get(cluster.member(2).readIndex())).isPositive();
      await()
          .atMost(Cluster.PATIENCE)
          .untilAsserted(() ->
              assertThat(cluster.member(1).progress())
                  .singleElement()
                  .satisfies(progress ->
                      assertThat(progress.matchIndex())
                          .isEqualTo(cluster.member(1).status().lastIndex())));

      Cluster.get(cluster.member(1).promote(2));
      await().atMost(Cluster.PATIENCE).until(() -> !cluster.member(2).status().learner());
      assertThat(cluster.member(1).peers()).allMatch(peer -> peer.role() == Peer.Role.VOTER);
      Cluster.get(cluster.member(1).transferLeadership(2));
      cluster.write("led by the promoted");
      cluster.awaitReplicated("led by the promoted");
    }
  }

  @Test
  void removedVoterDetectsRemovalAndStops() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory)) {
      long follower = cluster.aFollower();
      assertThatThrownBy(() -> Cluster.get(cluster.member(follower).remove(follower)))
          .hasCauseInstanceOf(RaftException.NoLeader.class);
      Cluster.get(cluster.member(cluster.awaitLeader()).remove(follower));

      assertThat(Cluster.get(cluster.member(follower).stopped()))
          .isInstanceOf(StopReason.Removed.class);
      cluster.close(follower);
      long leader = cluster.awaitLeader();
      Cluster.get(cluster.member(leader).remove(leader));
      assertThat(Cluster.get(cluster.member(leader).stopped()))
          .isInstanceOf(StopReason.Removed.class);
      cluster.close(leader);
      long last = cluster.awaitLeader();
      cluster.write("alone");
      assertThat(cluster.member(last).peers()).hasSize(1);
    }
  }

  @Test
  void removedLearnerDetectsRemovalAndStops() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.open(2, RaftConfig.Start.JOIN);
      Cluster.get(cluster.member(1).addLearner(2, cluster.address(2)));
      cluster.close(1);
      await().atMost(Cluster.PATIENCE).until(() -> cluster.member(2).status().leaderId() == 1);
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("the learner outlives its leader");
      // Until the learner has applied its membership, it is still waiting to be added.
      cluster.awaitReplicated("the learner outlives its leader");
      Cluster.get(cluster.member(1).remove(2));

      assertThat(Cluster.get(cluster.member(2).stopped())).isInstanceOf(StopReason.Removed.class);
    }
  }

  @Test
  void replicationUsesNewAddressAfterAddressChange() throws Exception {
    try (Cluster cluster = new Cluster(directory).timing(Cluster.PATIENT).begin(3)) {
      long follower = cluster.aFollower();
      long leader = cluster.awaitLeader();
      try (PeerProxy proxy = new PeerProxy(cluster.member(follower).address())) {
        InetSocketAddress moved = proxy.address();
        Cluster.get(cluster.member(leader).changeAddress(follower, Cluster.text(moved)));

        assertThat(cluster.member(leader).peers())
            .filteredOn(peer -> peer.id() == follower)
            .extracting(Peer::address)
            .containsExactly(Cluster.text(moved));
        Cluster.get(cluster.propose(leader, "over the new way"));
        cluster.awaitReplicated("over the new way");
        proxy.cut(1, 2, 3);
        Cluster.get(cluster.propose(leader, "not there yet"));
        assertThat(cluster.ledger(follower).texts()).doesNotContain("not there yet");
        proxy.heal();
        cluster.awaitReplicated("not there yet");
      }
    }
  }

  @Test
  void restartedMemberCatchesUpFromLogWithoutSnapshot() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory)) {
      long laggingId = cluster.aFollower();
      cluster.close(laggingId);
      for (int i = 0; i < 50; i++) {
        cluster.write("m" + i);
      }
      cluster.open(laggingId, RaftConfig.Start.NEW);
      cluster.awaitReplicated("m49");

      assertThat(cluster.ledger(laggingId).installs()).isZero();
    }
  }

  @Test
  void laggingMemberReceivesSnapshotWhileWritesContinue() throws Exception {
    try (Cluster cluster = new Cluster(directory, SHORT_LOG, null).begin(3)) {
      long laggingId = cluster.aFollower();
      cluster.write("together");
      cluster.close(laggingId);
      String filler = "-".repeat(200);
      for (int i = 0; i < 80; i++) {
        cluster.write(i + filler);
      }
      cluster.open(laggingId, RaftConfig.Start.NEW);
      int more = 0;
      do {
        cluster.write("more" + more++);
      } while (cluster.ledger(laggingId).installs() == 0 && more < 5_000);
      cluster.awaitReplicated("more" + (more - 1));
      cluster.write("back");
      cluster.awaitReplicated("back");

      assertThat(cluster.ledger(laggingId).installs()).isPositive();
      assertThat(List.of(1L, 2L, 3L)).anyMatch(id -> cluster.ledger(id).snapshots() > 0);
      cluster.close(laggingId);
      cluster.open(laggingId, RaftConfig.Start.NEW);
      cluster.write("again");
      cluster.awaitReplicated("again");
    }
  }

  /**
   * When the installation is interrupted, the log has already been truncated, and may contain
   * entries that follow the snapshot.
   */
  @Test
  void interruptedSnapshotInstallIsCompletedAtNextStartup() throws Exception {
    try (Cluster cluster = new Cluster(directory, SHORT_LOG, null).begin(3)) {
      long laggingId = cluster.aFollower();
      cluster.write("together");
      cluster.close(laggingId);
      String filler = "-".repeat(200);
      for (int i = 0; i < 80; i++) {
        cluster.write(i + filler);
      }
      RaftMember member = cluster.open(laggingId, RaftConfig.Start.NEW, Ledger::failInstall);
      assertThat(Cluster.get(member.stopped())).isInstanceOf(StopReason.Failed.class);
      LogPosition before = cluster.ledger(laggingId).position();
      cluster.close(laggingId);
      Path received = ReceivedSnapshot.latest(snapshots(cluster, laggingId)).orElseThrow().file();

      cluster.open(laggingId, RaftConfig.Start.NEW);
      assertThat(cluster.ledger(laggingId).installs()).isEqualTo(1);
      assertThat(cluster.ledger(laggingId).position().index()).isGreaterThan(before.index());
      assertThat(received).doesNotExist();
      cluster.write("back");
      cluster.awaitReplicated("back");
    }
  }

  private static Path snapshots(Cluster cluster, long id) {
    return new RaftDirectory(cluster.config(id, RaftConfig.Start.NEW)).snapshots();
  }

  @Test
  void newMemberReceivesSnapshotIfLogWasTruncated() throws Exception {
    try (Cluster cluster = new Cluster(directory, SHORT_LOG, null).begin(1)) {
      String filler = "-".repeat(200);
      for (int i = 0; i < 100; i++) {
        cluster.write(i + filler);
      }
      cluster.open(2, RaftConfig.Start.JOIN);
      Cluster.get(cluster.member(1).addLearner(2, cluster.address(2)));
      cluster.write("after");
      cluster.awaitReplicated("after");

      assertThat(cluster.ledger(2).installs()).isPositive();
      assertThat(cluster.ledger(2).peers()).hasSize(2);
    }
  }

  /**
   * The leader restarts in the middle of a promotion, while the member is a voter in the new
   * configuration but a learner in the old one.
   */
  @Test
  void newLeaderCompletesPendingPromotion() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      RaftMember first = cluster.member(cluster.awaitLeader());
      cluster.open(2, RaftConfig.Start.JOIN);
      Cluster.get(first.addLearner(2, cluster.address(2)));
      long last = cluster.write("before").index();
      await().until(() -> first.progress().getFirst().matchIndex() >= last);
      cluster.close(2);
      var _ = first.promote(2);
      await().until(() -> first.voters().contains(2L));
      cluster.close(1);

      cluster.open(1, RaftConfig.Start.NEW);
      cluster.open(2, RaftConfig.Start.JOIN);

      cluster.write("after");
      cluster.awaitReplicated("after");
    }
  }

  /**
   * All members but one are reinitialized with the same ids. The remaining member still has its old
   * log, which is longer than theirs.
   */
  @Test
  void memberOfPreviousClusterRejectsReadsAndStops() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory)) {
      for (int i = 0; i < 30; i++) {
        cluster.write("old" + i);
      }
      cluster.awaitReplicated("old29");
      cluster.ledger(3).persist();
      RaftMember third = cluster.member(3);
      cluster.close(3);
      long term = third.status().term();
      for (long id = 1; id <= 2; id++) {
        cluster.close(id);
        Directories.delete(cluster.dir(id));
      }
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.open(2, RaftConfig.Start.NEW);
      while (cluster.write("new").term() < term) {
        long leader = cluster.awaitLeader();
        Cluster.get(cluster.member(leader).transferLeadership(3 - leader));
      }

      RaftMember old = cluster.open(3, RaftConfig.Start.NEW);

      await().until(() -> old.status().leaderId() != 0 || old.stopped().isDone());
      assertThatThrownBy(() -> Cluster.get(old.readIndex())).isInstanceOf(Exception.class);
      assertThat(Cluster.get(old.stopped())).isInstanceOf(StopReason.Failed.class);
    }
  }

  @Test
  void stuckLearnerDoesNotBlockOtherMembershipChanges() throws Exception {
    RaftConfig.Limits shortLog = new RaftConfig.Limits(1 << 16, 100, 1 << 20, 2, 0, 256);
    CountDownLatch never = new CountDownLatch(1);
    try (Cluster cluster = new Cluster(directory, shortLog, null).begin(3)) {
      for (int i = 0; i < 20; i++) {
        cluster.write("x".repeat(200));
      }
      long removed = cluster.aFollower();
      RaftMember leader = cluster.member(cluster.awaitLeader());
      cluster.open().forEach(id -> cluster.ledger(id).holdSnapshots(never));
      cluster.open(4, RaftConfig.Start.JOIN);

      Cluster.get(leader.addLearner(4, cluster.address(4)));
      Cluster.get(leader.remove(removed));

      assertThat(leader.voters()).hasSize(2);
      assertThat(cluster.ledger(4).texts()).isEmpty();
      never.countDown();
    }
  }

  @Test
  void removedMemberStopsWhenLeaderRefusesItsCall() throws Exception {
    try (Cluster cluster = new Cluster(directory).longElections().begin(3)) {
      long leader = cluster.awaitLeader();
      long removed = cluster.aFollower();
      RaftMember caller = cluster.member(removed);
      Cluster.get(caller.call(leader, ByteString.copyFromUtf8("a"), Cluster.PATIENCE));

      Cluster.get(cluster.member(leader).remove(removed));
      Cluster.get(cluster.propose(leader, "after"));
      cluster.directory().setRemoved(Set.of(removed));

      assertThatThrownBy(() ->
              Cluster.get(caller.call(leader, ByteString.copyFromUtf8("a"), Cluster.PATIENCE)))
          .hasMessageContaining("the caller was removed");
      assertThat(Cluster.get(caller.stopped())).isInstanceOf(StopReason.Removed.class);
    }
  }

  /**
   * A member of the old cluster calls the recovered member. The recovered member was down when that
   * caller joined, so it doesn't know the caller.
   */
  @Test
  void recoveredMemberRejectsUnknownPeerFromOldCluster() throws Exception {
    try (Cluster cluster = new Cluster(directory);
        FakePeer old = new FakePeer(cluster)) {
      cluster.close(1);
      cluster.open(1, RaftConfig.Start.FORCE_NEW);
      cluster.write("recovered");

      old.restartTarget();

      assertThatThrownBy(() -> old.append(99, -1)).hasMessageContaining("--force-new-cluster");
      assertThat(cluster.member(1).status().term()).isLessThan(99);
    }
  }

  @Test
  void recoveredMemberFollowsLeaderThatJoinedWhileItWasDown() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.close(1);
      cluster.open(1, RaftConfig.Start.FORCE_NEW);
      for (long id = 2; id <= 3; id++) {
        cluster.open(id, RaftConfig.Start.JOIN);
        cluster.addVoter(id);
      }
      cluster.write("three");
      cluster.awaitReplicated("three");
      cluster.close(1);
      cluster.longElections();
      long leader = cluster.awaitLeader();
      cluster.open(4, RaftConfig.Start.JOIN);
      Cluster.get(cluster.member(leader).addLearner(4, cluster.address(4)));
      Cluster.get(cluster.member(leader).promote(4));
      cluster.write("four");
      cluster.awaitReplicated("four");
      Cluster.get(cluster.member(cluster.awaitLeader()).transferLeadership(4));

      cluster.open(1, RaftConfig.Start.NEW);

      cluster.awaitReplicated("four");
    }
  }
}
