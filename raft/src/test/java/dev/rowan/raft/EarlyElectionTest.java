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
 * Tests early elections. The election timeout is very long, so a regular election would start much
 * later. On an overloaded machine, an early election can fail like any other, in which case a
 * regular election follows.
 */
@Suite.Quorum
class EarlyElectionTest {
  @TempDir Path directory;
  private Cluster cluster;

  @BeforeEach
  void open() throws Exception {
    cluster = new Cluster(directory).longElections().begin(3);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void followersStartElectionImmediatelyWhenLeaderExits() throws Exception {
    long old = cluster.awaitLeader();
    cluster.write("before");
    long before = earlyElections(old);

    cluster.close(old);

    long next = cluster.awaitLeader();
    assertThat(next).isNotEqualTo(old);
    awaitEarlyElection(old, before);
    cluster.write("after");
    cluster.awaitReplicated("after");
  }

  @Test
  void everyLeaderExitTriggersEarlyElection() throws Exception {
    for (int round = 0; round < 3; round++) {
      long old = cluster.awaitLeader();
      long before = earlyElections(old);
      cluster.close(old);
      awaitEarlyElection(old, before);
      cluster.open(old, RaftConfig.Start.NEW);
      cluster.write("round" + round);
      cluster.awaitReplicated("round" + round);
    }
  }

  /** A leader that still has a majority remains the leader, no matter which other member fails. */
  @Test
  void followerExitDoesNotTriggerElection() throws Exception {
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

  /**
   * Waits for the early election counter to increase, because a member may become the leader before
   * it updates the counter.
   */
  private void awaitEarlyElection(long excludedId, long before) {
    await()
        .atMost(Cluster.PATIENCE)
        .untilAsserted(() -> assertThat(earlyElections(excludedId)).isGreaterThan(before));
  }

  /** Returns the total number of early elections on all open members except {@code excludedId}. */
  private long earlyElections(long excludedId) {
    return cluster.open().stream()
        .filter(id -> id != excludedId)
        .mapToLong(id -> cluster.member(id).measures().earlyElections())
        .sum();
  }
}
