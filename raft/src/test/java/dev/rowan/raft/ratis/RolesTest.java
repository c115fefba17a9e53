package dev.rowan.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.raft.Cluster;
import dev.rowan.raft.FakePeer;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.files.Peers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a member responds to vote requests even if its own log lists it as a learner, or is
 * adding, promoting or removing it.
 */
final class RolesTest {

  @TempDir Path directory;

  /**
   * The parameters are the member's roles before and after the change. An empty role means that it
   * isn't in that configuration.
   */
  @ParameterizedTest
  @CsvSource({"LEARNER, LEARNER", "LEARNER, VOTER", "VOTER,", ", LEARNER"})
  void memberRestartedDuringMembershipChangeStillVotes(
      Peer.@Nullable Role before, Peer.@Nullable Role after) throws Exception {
    try (Cluster cluster = new Cluster(directory).longElections();
        FakePeer other = new FakePeer(cluster, RaftConfig.Start.JOIN)) {
      var _ = other.append(1, -1, changing(cluster, before, after));

      other.restartTarget();

      assertThat(other.askVote(2).getServerReply().getSuccess()).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({"LEARNER, LEARNER", "VOTER,"})
  void nonVoterKeepsRunningWithoutLeader(Peer.Role before, Peer.@Nullable Role after)
      throws Exception {
    try (Cluster cluster = new Cluster(directory);
        FakePeer other = new FakePeer(cluster, RaftConfig.Start.JOIN)) {
      var _ = other.append(1, -1, changing(cluster, before, after));
      other.restartTarget();

      // Voting starts Ratis' election timer.
      var _ = other.askVote(2);

      assertThatThrownBy(() -> cluster.member(1).stopped().get(2, TimeUnit.SECONDS))
          .isInstanceOf(TimeoutException.class);
    }
  }

  @Test
  void promotedLearnerCanBeElectedLeader() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.open(2, RaftConfig.Start.JOIN);
      cluster.addVoter(2);
      cluster.open(3, RaftConfig.Start.JOIN);
      cluster.addVoter(3);
      cluster.write("three");
      cluster.awaitReplicated("three");

      cluster.close(1);

      assertThat(cluster.awaitLeader()).isIn(2L, 3L);
    }
  }

  /** Returns the joint-consensus entry that starts changing the role of member 1. */
  private static LogEntryProto changing(
      Cluster cluster, Peer.@Nullable Role before, Peer.@Nullable Role after) {
    RaftConfigurationProto old = entry(cluster, before).getConfigurationEntry();
    LogEntryProto.Builder entry = entry(cluster, after).toBuilder();
    entry
        .getConfigurationEntryBuilder()
        .addAllOldPeers(old.getPeersList())
        .addAllOldListeners(old.getListenersList());
    return entry.build();
  }

  private static LogEntryProto entry(Cluster cluster, Peer.@Nullable Role role) {
    List<Peer> peers = new ArrayList<>(List.of(new Peer(2, cluster.address(2), Peer.Role.VOTER)));
    if (role != null) {
      peers.add(new Peer(1, cluster.address(1), role));
    }
    return Peers.entry(new LogPosition(1, 0), peers);
  }
}
