package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.PeerProxy;
import dev.rowan.harness.Ports;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests three members, some of whose disks block in fsync until the test releases them. */
class SlowDiskTest {
  @TempDir Path directory;
  private final Map<Long, PeerProxy> proxies = new TreeMap<>();
  private final HeldDisk disk = new HeldDisk();
  private Cluster cluster;
  private long leader;
  private List<Long> followers;

  @BeforeEach
  void open() throws Exception {
    // The timeouts are long, so that a call to a member with a blocked disk doesn't time out during
    // the test.
    cluster = new Cluster(directory).timing(Cluster.PATIENT);
    for (long id = 1; id <= 3; id++) {
      InetSocketAddress listen = Ports.freeAddress();
      PeerProxy proxy = new PeerProxy(listen);
      proxies.put(id, proxy);
      cluster.register(id, listen, proxy.address());
    }
    for (long id = 1; id <= 3; id++) {
      cluster.open(id, RaftConfig.Start.NEW);
    }
    leader = cluster.awaitLeader();
    followers = LongStream.rangeClosed(1, 3).filter(id -> id != leader).boxed().toList();
    Cluster.get(cluster.propose(leader, "before"));
    cluster.awaitReplicated("before");
  }

  @AfterEach
  void close() throws Exception {
    disk.release();
    cluster.close();
    for (PeerProxy proxy : proxies.values()) {
      proxy.close();
    }
  }

  private long sentTo(long id) {
    return cluster.member(leader).measures().of(id).bytesSent();
  }

  @Test
  void resentEntryIsAcknowledgedOnlyAfterFsync() throws Exception {
    followers.forEach(id -> cluster.member(id).measures().setObserver(disk));
    String large = "x".repeat(50_000);

    CompletableFuture<LogPosition> written = cluster.propose(leader, large);
    for (int sent = 1; sent <= 3; sent++) {
      long bytes = (long) sent * large.length();
      await()
          .atMost(Cluster.PATIENCE)
          .pollInterval(Duration.ofMillis(5))
          .until(() -> written.isDone() || followers.stream().allMatch(id -> sentTo(id) > bytes));
      // These reads follow the entry on the same connection, so a premature acknowledgement of the
      // entry would arrive before they complete.
      for (int i = 0; i < 3; i++) {
        Cluster.get(cluster.member(leader).readIndex());
      }
      assertThat(written).as("sent %s times, on the leader's disk alone", sent).isNotDone();
      for (long id : followers) {
        Objects.requireNonNull(proxies.get(id)).cut(leader);
        Objects.requireNonNull(proxies.get(id)).heal();
      }
    }
    disk.release();

    Cluster.get(written);
    cluster.awaitReplicated(large);
  }

  /** A new leader's first heartbeat refers to an entry that the follower has only in memory. */
  @Test
  void heartbeatResponseDoesNotAcknowledgeUnsyncedEntries() throws Exception {
    long slow = followers.get(0);
    long next = followers.get(1);
    cluster.member(slow).measures().setObserver(disk);
    long index = Cluster.get(cluster.propose(leader, "held")).index();
    Cluster.get(cluster.member(leader).transferLeadership(next));

    await().atMost(Cluster.PATIENCE).until(() -> matched(next, slow) >= index - 1);
    assertThat(matched(next, slow)).isEqualTo(index - 1);
    disk.release();

    await().atMost(Cluster.PATIENCE).until(() -> matched(next, slow) > index);
  }

  /**
   * The member becomes the leader immediately, but can transfer leadership only after the first
   * entry of its term is committed.
   */
  @Test
  void newLeaderDefersTransferUntilItsFirstEntryCommits() throws Exception {
    long next = followers.get(0);
    long last = followers.get(1);
    cluster.member(leader).measures().setObserver(disk);
    cluster.member(last).measures().setObserver(disk);
    Cluster.get(cluster.member(leader).transferLeadership(next));
    await().atMost(Cluster.PATIENCE).until(() -> cluster.member(next).status().leader());

    CompletableFuture<Void> moved = cluster.member(next).transferLeadership(last);
    assertThat(moved).isNotDone();
    disk.release();

    Cluster.get(moved);
    assertThat(cluster.awaitLeader()).isEqualTo(last);
  }

  private long matched(long leading, long id) {
    return cluster.member(leading).progress().stream()
        .filter(progress -> progress.peerId() == id)
        .mapToLong(PeerProgress::matchIndex)
        .findAny()
        .orElse(-1);
  }
}
