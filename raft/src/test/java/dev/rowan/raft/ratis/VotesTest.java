package dev.rowan.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.harness.SmallDisk;
import dev.rowan.harness.Suite;
import dev.rowan.raft.Cluster;
import dev.rowan.raft.Directories;
import dev.rowan.raft.FakePeer;
import dev.rowan.raft.Ledger;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.StopReason;
import dev.rowan.raft.Syncs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Suite.Ci
class VotesTest {
  /**
   * Timing under which members respond to each other within two heartbeat intervals, even on a busy
   * host.
   */
  private static final RaftConfig.Timing SLOW_HEARTBEATS =
      new RaftConfig.Timing(Duration.ofMillis(200), Duration.ofSeconds(1), Cluster.PATIENCE);

  @TempDir Path directory;

  @Test
  void voteIsDurableBeforeItIsGranted() throws Exception {
    try (Cluster cluster = new Cluster(directory).longElections();
        FakePeer candidate = new FakePeer(cluster);
        Syncs syncs = new Syncs()) {
      assertThat(candidate.askVote(4).getServerReply().getSuccess()).isTrue();

      assertThat(syncs.paths()).anyMatch(path -> path.endsWith("current"));
    }
  }

  @Test
  void fullDiskDuringVoteStopsMemberAndPreservesPreviousTerm() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(64);
        Cluster cluster = new Cluster(disk.directory()).longElections();
        FakePeer candidate = new FakePeer(cluster)) {
      assertThat(candidate.askVote(4).getServerReply().getSuccess()).isTrue();
      disk.fillAllBut(0);

      assertThatThrownBy(() -> candidate.askVote(5)).isInstanceOf(ExecutionException.class);

      assertThat(Cluster.get(cluster.member(1).stopped())).asString().contains("No space left");
      disk.makeRoom();
      candidate.restartTarget();
      assertThat(cluster.member(1).status().term()).isEqualTo(4);
    }
  }

  /** With only two members, the follower's last vote must have been for the leader. */
  @Test
  void candidateSyncsOwnVoteBeforeRequestingVotes() throws Exception {
    try (Syncs syncs = new Syncs();
        Cluster cluster = new Cluster(directory).timing(Cluster.PATIENT).begin(2)) {
      cluster.write("elected");
      cluster.awaitReplicated("elected");
      Path leader = cluster.dir(cluster.awaitLeader());
      Path follower = cluster.dir(cluster.aFollower());

      List<Path> synced = syncs.paths();

      assertThat(synced.subList(lastVote(synced, leader), lastVote(synced, follower)))
          .anyMatch(path -> path.startsWith(leader) && path.endsWith("current"));
    }
  }

  /** Returns the position in {@code synced} of the last sync of a member's vote file. */
  private static int lastVote(List<Path> synced, Path member) {
    return IntStream.range(0, synced.size())
        .filter(i -> synced.get(i).startsWith(member) && synced.get(i).endsWith("raft-meta.new"))
        .max()
        .orElseThrow();
  }

  /**
   * Returns a cluster of three members that haven't been started yet, of which only the first was
   * restored from a snapshot.
   */
  private Cluster firstRestored() throws IOException {
    Cluster cluster = new Cluster(directory).timing(SLOW_HEARTBEATS);
    for (long id = 1; id <= 3; id++) {
      cluster.register(id, Ports.freeAddress());
    }
    Ledger.seed(Files.createDirectories(cluster.dir(1)).resolve("ledger"), "restored");
    return cluster;
  }

  @Test
  void restoredMemberStopsIfPeersInitializedEmptyStore() throws Exception {
    try (Cluster cluster = firstRestored()) {
      cluster.open(2, RaftConfig.Start.NEW);
      cluster.open(3, RaftConfig.Start.NEW);
      cluster.write("empty before");

      StopReason stop = Cluster.get(cluster.open(1, RaftConfig.Start.NEW).stopped());

      assertThat(stop).asString().contains("the other members have initialized an empty store");
      assertThat(cluster.ledger(1).texts()).containsExactly("restored");
    }
  }

  @Test
  void membersWithoutDataWaitUntilRestoredMemberIsWiped() throws Exception {
    try (Cluster cluster = firstRestored()) {
      cluster.open(1, RaftConfig.Start.NEW);
      RaftMember asked = cluster.open(2, RaftConfig.Start.NEW);
      await().atMost(Cluster.PATIENCE).until(() -> asked.status().term() > 0);
      cluster.open(3, RaftConfig.Start.NEW);
      cluster.close(1);

      // Each member starts at least one election during this time.
      await()
          .during(SLOW_HEARTBEATS.election().multipliedBy(3))
          .atMost(Cluster.PATIENCE)
          .until(() -> cluster.member(2).status().lastIndex() < 0);
      Directories.clear(cluster.dir(1));
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("begun");

      cluster.awaitReplicated("begun");
      assertThat(cluster.ledger(1).texts()).containsExactly("begun");
    }
  }
}
