package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.PeerProxy;
import dev.rowan.harness.Ports;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests network partitions among three members, which are connected through proxies that can cut
 * connections.
 */
class PartitionTest {
  @TempDir Path directory;
  private final Map<Long, PeerProxy> proxies = new TreeMap<>();
  private Cluster cluster;

  @BeforeEach
  void name() throws Exception {
    cluster = new Cluster(directory);
    for (long id = 1; id <= 3; id++) {
      InetSocketAddress listen = Ports.freeAddress();
      PeerProxy proxy = new PeerProxy(listen);
      proxies.put(id, proxy);
      cluster.register(id, listen, proxy.address());
    }
  }

  private void open(RaftConfig.Timing timing) throws Exception {
    cluster.timing(timing);
    for (long id = 1; id <= 3; id++) {
      cluster.open(id, RaftConfig.Start.NEW);
    }
    cluster.awaitLeader();
  }

  @AfterEach
  void close() throws Exception {
    cluster.close();
    for (PeerProxy proxy : proxies.values()) {
      proxy.close();
    }
  }

  /** Disconnects one member from the other members in both directions. */
  private void isolate(long id) throws Exception {
    for (long other = 1; other <= 3; other++) {
      if (other != id) {
        Objects.requireNonNull(proxies.get(other)).cut(id);
      }
    }
    Objects.requireNonNull(proxies.get(id)).cut(1, 2, 3);
  }

  private void heal() {
    proxies.values().forEach(PeerProxy::heal);
  }

  private long awaitOtherLeader(long old) {
    await()
        .atMost(Cluster.PATIENCE)
        .pollInterval(Duration.ofMillis(2))
        .until(() -> leaderOtherThan(old) != 0);
    return leaderOtherThan(old);
  }

  private long leaderOtherThan(long old) {
    for (long id = 1; id <= 3; id++) {
      if (id != old && cluster.member(id).status().leader()) {
        return id;
      }
    }
    return 0;
  }

  /**
   * The old leader still considers itself the leader for a while after the other members have
   * elected a new one.
   */
  @Test
  void deposedLeaderDoesNotServeStaleReads() throws Exception {
    open(Cluster.QUICK);
    for (int round = 0; round < 2; round++) {
      long old = cluster.awaitLeader();
      Cluster.get(cluster.propose(old, "before" + round));
      Cluster.get(cluster.member(old).readIndex());
      isolate(old);
      List<CompletableFuture<Long>> reads = new ArrayList<>();
      CompletableFuture<LogPosition> written =
          cluster.propose(awaitOtherLeader(old), "after" + round);
      while (!written.isDone()) {
        Thread.onSpinWait();
      }
      long index = Cluster.get(written).index();
      for (int i = 0; i < 20; i++) {
        reads.add(cluster.member(old).readIndex());
      }
      boolean answered = reads.stream().anyMatch(CompletableFuture::isDone);
      heal();

      assertThat(answered).as("answered while it was cut off").isFalse();
      for (CompletableFuture<Long> read : reads) {
        assertThat(Cluster.get(read)).isGreaterThanOrEqualTo(index);
      }
      cluster.awaitReplicated("after" + round);
    }
  }

  @Test
  void proposalsOfIsolatedLeaderAreReportedAsLost() throws Exception {
    open(Cluster.QUICK);
    long old = cluster.awaitLeader();
    Cluster.get(cluster.propose(old, "before"));
    isolate(old);
    List<CompletableFuture<LogPosition>> proposed = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      proposed.add(cluster.propose(old, "cut" + i));
    }
    long next = awaitOtherLeader(old);
    Cluster.get(cluster.propose(next, "meanwhile"));
    heal();

    for (CompletableFuture<LogPosition> future : proposed) {
      assertThatThrownBy(() -> Cluster.get(future))
          .cause()
          .isInstanceOf(RaftException.NotProposed.class);
    }
    cluster.write("after");
    cluster.awaitReplicated("after");
    assertThat(cluster.ledger(next).texts()).containsExactly("before", "meanwhile", "after");
  }

  @Test
  void timedOutProposalIsReportedAsUnknownOutcome() throws Exception {
    open(Cluster.IMPATIENT);
    long old = cluster.awaitLeader();
    cluster.awaitTermAfter(0, old);
    long term = Cluster.get(cluster.propose(old, "before")).term();
    isolate(old);
    CompletableFuture<LogPosition> doubtful = cluster.propose(old, "doubtful");

    assertThatThrownBy(() -> Cluster.get(doubtful))
        .cause()
        .isInstanceOf(RaftException.UnknownOutcome.class);
    // Without an entry from a later term, the old leader could win the next election and commit the
    // proposal.
    cluster.awaitTermAfter(term, awaitOtherLeader(old));
    heal();
    cluster.awaitTermAfter(term, old);
    cluster.write("later");
    cluster.awaitReplicated("later");
    assertThat(cluster.ledger(old).texts()).doesNotContain("doubtful");
  }

  @Test
  void repeatedDisconnectsNeitherLoseNorDuplicateEntries() throws Exception {
    open(Cluster.PATIENT);
    long leader = cluster.awaitLeader();
    long follower = cluster.aFollower();
    List<CompletableFuture<LogPosition>> proposed = new ArrayList<>();
    List<String> expected = new ArrayList<>();
    for (int round = 0; round < 10; round++) {
      for (int i = 0; i < 50; i++) {
        String text = round + "-" + i;
        proposed.add(cluster.propose(leader, text));
        expected.add(text);
      }
      Cluster.get(proposed.get(round * 50 + 5));
      for (PeerProxy proxy : proxies.values()) {
        proxy.cut(follower);
        proxy.heal();
      }
    }
    for (CompletableFuture<LogPosition> future : proposed) {
      Cluster.get(future);
    }

    cluster.awaitReplicated("9-49");
    assertThat(cluster.ledger(follower).texts()).isEqualTo(expected);
  }
}
