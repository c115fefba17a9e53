package dev.rowan.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.raft.Cluster;
import dev.rowan.raft.FakePeer;
import dev.rowan.raft.StopReason;
import dev.rowan.raft.Syncs;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a follower handles appends that don't specify a previous entry. */
class LeaderAppendsTest {
  @TempDir Path directory;

  @Test
  void heartbeatWithoutPreviousEntryDoesNotAdvanceCommitIndex() throws Exception {
    try (Cluster cluster = new Cluster(directory).longElections();
        FakePeer leader = new FakePeer(cluster)) {
      var _ = leader.append(1, -1, leader.entry(1, 0));

      assertThat(leader.append(2, 7).getFollowerCommit()).isEqualTo(-1);
    }
  }

  @Test
  void appendWithoutPreviousEntryIsAcceptedOnlyIfContiguous() throws Exception {
    try (Cluster cluster = new Cluster(directory).longElections();
        FakePeer leader = new FakePeer(cluster)) {
      var _ = leader.append(1, -1, leader.entry(1, 0), leader.entry(1, 1));

      assertThat(leader.append(1, 2, leader.entry(1, 2)).getFollowerCommit()).isEqualTo(2);
      assertThat(leader.append(1, 2, leader.entry(1, 9)))
          .returns(AppendResult.INCONSISTENCY, AppendEntriesReplyProto::getResult)
          .returns(3L, AppendEntriesReplyProto::getNextIndex);
    }
  }

  @Test
  void memberStopsIfLeaderIsMissingAnAppliedEntry() throws Exception {
    try (Cluster cluster = new Cluster(directory).longElections();
        FakePeer leader = new FakePeer(cluster)) {
      var _ = leader.append(1, 1, leader.entry(1, 0), leader.entry(1, 1));
      await().until(() -> cluster.member(1).status().appliedIndex() == 1);

      assertThatThrownBy(() -> leader.append(2, 1, leader.entry(2, 1)))
          .hasMessageContaining("the leader's log is missing entry 1 of term 1");

      assertThat(Cluster.get(cluster.member(1).stopped())).isInstanceOf(StopReason.Failed.class);
    }
  }

  @Test
  void directoryIsSyncedBeforeEntriesInNewFileAreAcknowledged() throws Exception {
    try (Cluster cluster = new Cluster(directory).longElections();
        FakePeer leader = new FakePeer(cluster);
        Syncs syncs = new Syncs()) {
      var _ = leader.append(1, -1, leader.entry(1, 0));

      assertThat(syncs.paths()).anyMatch(path -> path.endsWith("current"));
    }
  }
}
