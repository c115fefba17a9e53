package dev.rowan.raft.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.raft.Cluster;
import dev.rowan.raft.Ledger;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.transport.PeerLinks;
import dev.rowan.raft.transport.PeerThreads;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotFilesTest {
  private static final long MEMBER = 2;

  @TempDir Path directory;
  private final PeerThreads threads = PeerThreads.open();
  private Ledger ledger;
  private SnapshotFiles snapshots;

  @BeforeEach
  void open() {
    ledger = new Ledger(directory.resolve("ledger"));
    Cluster cluster = new Cluster(directory);
    cluster.register(1, Ports.freeAddress());
    RaftConfig config = cluster.config(1, RaftConfig.Start.NEW);
    RaftMetrics measures = new RaftMetrics();
    PeerLinks links = new PeerLinks(config, 1 << 20, threads, measures);
    snapshots =
        new SnapshotFiles(ledger, new SnapshotDirectory(1, directory, 0), links, threads, measures);
  }

  @AfterEach
  void close() {
    snapshots.close();
    threads.close();
  }

  @Test
  void repeatedRequestReusesSnapshotInProgress() throws Exception {
    CountDownLatch copied = new CountDownLatch(1);
    ledger.holdSnapshots(copied);
    CompletableFuture<SnapshotFiles.Opened> first = snapshots.open(MEMBER);
    CompletableFuture<SnapshotFiles.Opened> again = snapshots.open(MEMBER);
    copied.countDown();

    assertThat(Cluster.get(again)).isEqualTo(Cluster.get(first));
    assertThat(ledger.snapshots()).isEqualTo(1);
  }

  @Test
  void abandonedSnapshotIsDeletedBeforeNextOneIsWritten() throws Exception {
    Cluster.get(snapshots.open(MEMBER));
    assertThat(directory.resolve("to-1")).exists();

    CountDownLatch copied = new CountDownLatch(1);
    ledger.holdSnapshots(copied);
    CompletableFuture<SnapshotFiles.Opened> next = snapshots.open(MEMBER);
    await().atMost(Cluster.PATIENCE).until(() -> ledger.snapshots() == 2);

    assertThat(directory.resolve("to-1")).doesNotExist();
    copied.countDown();
    Cluster.get(next);
  }
}
