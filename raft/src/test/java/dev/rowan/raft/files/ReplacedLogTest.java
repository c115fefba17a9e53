package dev.rowan.raft.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.harness.Suite;
import dev.rowan.raft.Cluster;
import dev.rowan.raft.Ledger;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the case where the leader's snapshot conflicts with the log of the member that receives it.
 */
@Suite.Ci
class ReplacedLogTest {
  @TempDir Path directory;

  /**
   * Simulates a process that exited after receiving the snapshot, but before saving the snapshot's
   * membership.
   */
  @Test
  void membershipFallsBackToLogIfSnapshotMembershipWasNotSaved() throws Exception {
    Cluster cluster = Cluster.of(1, directory);
    for (int i = 0; i < 10; i++) {
      cluster.write("entry" + i);
    }
    cluster.close(1);
    LogPosition last = cluster.ledger(1).position();
    LogPosition received = new LogPosition(last.term() + 1, last.index() - 1);
    Ledger.seed(cluster.dir(1).resolve("ledger"), "another's", received);

    try (cluster) {
      // When started with JOIN, the member can learn the membership only from its directory.
      cluster.open(1, RaftConfig.Start.JOIN);
      cluster.write("after");
      assertThat(cluster.ledger(1).texts()).containsExactly("another's", "after");
    }
  }

  /**
   * Simulates a process that exited after receiving a snapshot. The snapshot ends exactly at the
   * end of a log file.
   */
  @Test
  void conflictingLogIsNotReplayedOnTopOfSnapshot() throws Exception {
    RaftConfig.Limits smallFiles =
        new RaftConfig.Limits(1 << 16, 1_000, 1 << 20, 20, 1_000, 4 << 10);
    Cluster cluster = new Cluster(directory, smallFiles, null).begin(1);
    for (int i = 0; i < 80; i++) {
      cluster.write(i + "-".repeat(200));
    }
    cluster.close(1);
    long end;
    try (Stream<Path> files = Files.walk(cluster.dir(1))) {
      end =
          files
              .map(SegmentFile::of)
              .filter(file -> file != null && !file.open())
              .mapToLong(file -> Objects.requireNonNull(file).last())
              .min()
              .orElseThrow();
    }
    Files.delete(cluster.dir(1).resolve("ledger"));
    LogPosition received = new LogPosition(cluster.ledger(1).position().term() + 1, end);
    Path snapshots = new RaftDirectory(cluster.config(1, RaftConfig.Start.NEW)).snapshots();
    Ledger.seed(
        snapshots.resolve("received-" + received.term() + "-" + end), "another's", received);

    try (cluster) {
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("after");
      assertThat(cluster.ledger(1).texts()).containsExactly("another's", "after");
    }
  }

  /** A received snapshot must not mask the loss of the log. */
  @Test
  void missingLogIsDetectedDespiteReceivedSnapshot() throws Exception {
    Cluster cluster = Cluster.of(1, directory);
    cluster.write("entry");
    cluster.close(1);
    LogPosition last = cluster.ledger(1).position();
    LogPosition received = new LogPosition(last.term(), last.index() + 1);
    Path file =
        new RaftDirectory(cluster.config(1, RaftConfig.Start.NEW)).snapshots().resolve("from-1");
    Ledger.seed(file, "received", received);
    LogEntryProto members = Peers.entry(received, cluster.ledger(1).peers());
    var _ = ReceivedSnapshot.persist(file, received, members);
    try (Stream<Path> log = Files.walk(cluster.dir(1).resolve("log"))) {
      for (Path each : log.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(each);
      }
    }

    assertThatThrownBy(() -> cluster.open(1, RaftConfig.Start.NEW))
        .isInstanceOf(RaftException.DamagedLog.class)
        .hasMessageContaining("is missing");
  }
}
