package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Members that a leader's silence would tell much later that it is gone. An early election may be
 * lost, as any other, on machines that have no time for it: then there is the ordinary one.
 */
@Suite.Quorum
class EarlyElectionTest {
  @TempDir Path folder;
  private Cluster cluster;

  @BeforeEach
  void open() throws Exception {
    cluster = new Cluster(folder).longElections().begin(3);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void whoSeesTheLeadersProcessGoneElectsAtOnce() throws Exception {
    long old = cluster.awaitLeader();
    cluster.write("before");
    long before = earlyElections(old);

    cluster.close(old);

    long next = cluster.awaitLeader();
    assertThat(next).isNotEqualTo(old);
    awaitEarlyElection(old, before);
    cluster.write("after");
    cluster.awaitSame("after");
  }

  @Test
  void soItIsWithItsSuccessor() throws Exception {
    for (int round = 0; round < 3; round++) {
      long old = cluster.awaitLeader();
      long before = earlyElections(old);
      cluster.close(old);
      awaitEarlyElection(old, before);
      cluster.open(old, RaftConfig.Start.NEW);
      cluster.write("round" + round);
      cluster.awaitSame("round" + round);
    }
  }

  /** A leader that still holds a majority keeps it, whoever else is gone. */
  @Test
  void aFollowersLossChangesNothing() throws Exception {
    long leader = cluster.awaitLeader();
    long term = cluster.member(leader).status().term();
    long follower = cluster.aFollower();
    long before = earlyElections(follower);

    cluster.close(follower);

    for (int i = 0; i < 50; i++) {
      Cluster.get(cluster.propose(leader, "still" + i));
    }
    assertThat(cluster.member(leader).status().term()).isEqualTo(term);
    assertThat(earlyElections(follower)).isEqualTo(before);
  }

  /** A member may lead before it has counted the election. */
  private void awaitEarlyElection(long without, long before) {
    await()
        .atMost(Cluster.PATIENCE)
        .untilAsserted(() -> assertThat(earlyElections(without)).isGreaterThan(before));
  }

  /** Of the open members but one. */
  private long earlyElections(long without) {
    return cluster.open().stream()
        .filter(id -> id != without)
        .mapToLong(id -> cluster.member(id).measures().earlyElections())
        .sum();
  }
}
