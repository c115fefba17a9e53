package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the counters and timings that members record. */
@Suite.Quorum
class RaftMetricsTest {
  /** Limits that retain very little of the log, so that a joining member needs a snapshot. */
  private static final RaftConfig.Limits SHORT_LOG =
      new RaftConfig.Limits(1 << 16, 1_000, 1 << 20, 20, 5, 4 << 10);

  @TempDir Path directory;

  /** An observer that counts the events reported to it. */
  private static final class CountingObserver implements RaftMetrics.Observer {
    final AtomicLong syncs = new AtomicLong();
    final AtomicLong states = new AtomicLong();
    final Set<Long> pingedPeers = ConcurrentHashMap.newKeySet();

    @Override
    public void synced(long nanos) {
      syncs.incrementAndGet();
    }

    @Override
    public void pingCompleted(long peerId, long nanos) {
      pingedPeers.add(peerId);
    }

    @Override
    public void received(long nanos, long syncNanos) {
      states.incrementAndGet();
    }
  }

  private static CountingObserver observer(Cluster cluster, long id) {
    CountingObserver observer = new CountingObserver();
    cluster.member(id).measures().setObserver(observer);
    return observer;
  }

  @Test
  void everyMemberReportsFsyncsAndPeerTraffic() throws Exception {
    try (Cluster cluster = new Cluster(directory).timing(Cluster.PATIENT).begin(3)) {
      long leader = cluster.awaitLeader();
      List<CountingObserver> all =
          List.of(observer(cluster, 1), observer(cluster, 2), observer(cluster, 3));
      for (int i = 0; i < 20; i++) {
        Cluster.get(cluster.propose(leader, "entry" + i));
      }
      cluster.awaitReplicated("entry19");

      assertThat(all).allSatisfy(observer -> assertThat(observer.syncs).hasPositiveValue());
      // Each entry was on two disks before the next was proposed, but the third member may sync
      // several entries together.
      assertThat(all.stream().mapToLong(observer -> observer.syncs.get()).sum())
          .isGreaterThanOrEqualTo(2 * 20);
      for (long id = 1; id <= 3; id++) {
        long peer = id == leader ? 1 + leader % 3 : leader;
        RaftMetrics.PeerTraffic measured = cluster.member(id).measures().of(peer);
        assertThat(measured.bytesSent()).isPositive();
        assertThat(measured.bytesReceived()).isPositive();
      }
      long follower = 1 + leader % 3;
      assertThat(cluster.member(follower).measures().of(leader).bytesReceived())
          .isGreaterThan(20L * "entry00".length());
    }
  }

  @Test
  void peerIsReportedConnectedOnlyWhileItRespondsToPings() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory)) {
      long leader = cluster.awaitLeader();
      long follower = cluster.aFollower();
      RaftMetrics measures = cluster.member(leader).measures();
      CountingObserver observer = observer(cluster, leader);
      await().atMost(Cluster.PATIENCE).until(() -> observer.pingedPeers.size() == 2);
      assertThat(measures.of(follower).connected()).isTrue();

      cluster.close(follower);

      await().atMost(Cluster.PATIENCE).until(() -> !measures.of(follower).connected());
    }
  }

  @Test
  void readsWithoutLeaderAreCountedAsFailedAndSlow() throws Exception {
    try (Cluster cluster = new Cluster(directory).timing(Cluster.IMPATIENT).begin(3)) {
      long left = cluster.awaitLeader();
      cluster.awaitTermAfter(0, left);
      Cluster.get(cluster.member(left).readIndex());
      RaftMetrics measures = cluster.member(left).measures();
      assertThat(measures.readsFailed()).isZero();
      for (long id = 1; id <= 3; id++) {
        if (id != left) {
          cluster.close(id);
        }
      }
      await().atMost(Cluster.PATIENCE).until(() -> cluster.member(left).status().leaderId() == 0);
      // Take a baseline, because the earlier successful read may have been counted as slow.
      long slow = measures.readsSlow();

      assertThatThrownBy(() -> Cluster.get(cluster.member(left).readIndex()))
          .cause()
          .isInstanceOf(RaftException.NoLeader.class);

      await()
          .atMost(Cluster.PATIENCE)
          .untilAsserted(() -> {
            assertThat(measures.readsFailed()).isEqualTo(1);
            assertThat(measures.readsSlow()).isEqualTo(slow + 1);
          });
    }
  }

  @Test
  void snapshotsAreCountedBySenderAndReceiver() throws Exception {
    try (Cluster cluster = new Cluster(directory, SHORT_LOG, null).begin(1)) {
      String filler = "-".repeat(200);
      for (int i = 0; i < 100; i++) {
        cluster.write(i + filler);
      }
      cluster.open(2, RaftConfig.Start.JOIN);
      CountingObserver observer = observer(cluster, 2);
      Cluster.get(cluster.member(1).addLearner(2, cluster.address(2)));
      cluster.write("after");
      cluster.awaitReplicated("after");

      assertThat(observer.states).hasPositiveValue();
      assertThat(cluster.member(2).measures().of(1).snapshotsReceived()).isPositive();
      assertThat(cluster.member(1).measures().of(2).snapshotsSent()).isPositive();
      await()
          .atMost(Cluster.PATIENCE)
          .until(() -> cluster.member(1).measures().of(2).snapshotsInFlight() == 0);
    }
  }
}
