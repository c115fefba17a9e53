package dev.rowan.raft.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.raft.Cluster;
import dev.rowan.raft.Directories;
import dev.rowan.raft.EchoHandler;
import dev.rowan.raft.LeadershipListener;
import dev.rowan.raft.Ledger;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.Syncs;
import dev.rowan.raft.member.RaftMembers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Suite.Ci
class RaftDirectoryTest {
  private static final LeadershipListener NO_OP_LISTENER = (term, leader) -> {};

  @TempDir Path directory;

  /** Returns a single-member cluster that has written ten entries and has been stopped. */
  private Cluster stoppedClusterWithEntries() throws Exception {
    Cluster cluster = Cluster.of(1, directory);
    for (int i = 0; i < 10; i++) {
      cluster.write("entry" + i);
    }
    cluster.close(1);
    return cluster;
  }

  private SegmentFile openSegment(Cluster cluster) throws IOException {
    try (Stream<Path> files = Files.walk(cluster.dir(1))) {
      return files
          .map(SegmentFile::of)
          .filter(file -> file != null && file.open())
          .findFirst()
          .orElseThrow();
    }
  }

  private static void overwrite(Path file, long at, byte[] bytes) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(bytes), at);
    }
  }

  @Test
  void startupFailsIfAddressIsInUse() throws Exception {
    try (ServerSocket taken = new ServerSocket(0)) {
      Cluster cluster = new Cluster(directory);
      cluster.register(
          1, new InetSocketAddress(InetAddress.getLoopbackAddress(), taken.getLocalPort()));

      assertThatThrownBy(() -> cluster.open(1, RaftConfig.Start.NEW))
          .isInstanceOf(RaftException.AddressUnusable.class)
          .hasMessageContaining(Integer.toString(taken.getLocalPort()));
    }
  }

  @Test
  void directoryOfAnotherMemberOrClusterIsRejected() throws Exception {
    Cluster cluster = stoppedClusterWithEntries();
    RaftConfig config = cluster.config(1, RaftConfig.Start.NEW);
    RaftConfig other =
        new RaftConfig(
            7,
            1,
            config.dir(),
            dev.rowan.harness.Ports.freeAddress(),
            config.peers(),
            config.start(),
            config.timing(),
            config.limits(),
            null);

    assertThatThrownBy(() ->
            RaftMembers.open(
                other, new Ledger(directory.resolve("x")), NO_OP_LISTENER, new EchoHandler(1)))
        .isInstanceOf(RaftException.WrongDirectory.class)
        .hasMessageContaining(
            "the directory belongs to member 0000000000000001 of cluster 00000000000000c1");
  }

  @Test
  void startupFailsInsteadOfRecreatingMissingLog() throws Exception {
    Cluster cluster = stoppedClusterWithEntries();
    Directories.clear(cluster.dir(1).resolve("log"));

    assertThatThrownBy(() -> cluster.open(1, RaftConfig.Start.NEW))
        .isInstanceOf(RaftException.DamagedLog.class)
        .hasMessageContaining("is missing");
  }

  @Test
  void persistedStateWithoutItsLogIsRejected() throws Exception {
    Cluster cluster = stoppedClusterWithEntries();
    cluster.ledger(1).persist();
    Path gone = cluster.config(1, RaftConfig.Start.NEW).dir();
    try (Stream<Path> files = Files.list(gone)) {
      for (Path file : files.filter(each -> !each.endsWith("ledger")).toList()) {
        if (Files.isDirectory(file)) {
          Directories.clear(file);
        }
        Files.delete(file);
      }
    }

    assertThatThrownBy(() -> cluster.open(1, RaftConfig.Start.NEW))
        .isInstanceOf(RaftException.DamagedLog.class)
        .hasMessageContaining("is missing, though its state is at entry");
  }

  private static final long RECEIVED_INDEX = 999;

  private static Path received(Cluster cluster, long term) throws IOException {
    Path snapshots = RaftDirectory.snapshots(cluster.config(1, RaftConfig.Start.NEW).dir());
    return Files.createDirectories(snapshots)
        .resolve("received-%s-%s".formatted(term, RECEIVED_INDEX));
  }

  /**
   * Rewrites the log to simulate a member that received a snapshot and then appended more entries.
   */
  private long continueLogAfterSnapshot(Cluster cluster) throws IOException {
    SegmentFile open = openSegment(cluster);
    SegmentFile.Content content = open.read();
    LogEntryProto last = Objects.requireNonNull(content.lastEntry());
    Entries.truncate(open, content.bytes());
    Peer self = new Peer(1, cluster.address(1), Peer.Role.VOTER);
    Path current = open.renamed(last.getIndex()).path().resolveSibling(".");
    LogPosition next = new LogPosition(last.getTerm(), RECEIVED_INDEX + 1);
    new LogFiles(current).append(List.of(Peers.entry(next, List.of(self))));
    return last.getTerm();
  }

  @Test
  void receivedSnapshotIsInstalledDespiteEarlierGapInLog() throws Exception {
    try (Cluster cluster = stoppedClusterWithEntries()) {
      long term = continueLogAfterSnapshot(cluster);
      Path received = received(cluster, term);
      Ledger.seed(received, "another's", new LogPosition(term, RECEIVED_INDEX));
      Path older = received.resolveSibling("received-%s-5".formatted(term));
      Ledger.seed(older, "older", new LogPosition(term, 5));

      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("after");

      assertThat(cluster.ledger(1).texts()).containsExactly("another's", "after");
      assertThat(received).doesNotExist();
      assertThat(older).doesNotExist();
    }
  }

  @Test
  void unreadableSnapshotIsIgnoredIfLogIsComplete() throws Exception {
    try (Cluster cluster = stoppedClusterWithEntries()) {
      Path received = Files.writeString(received(cluster, 1), "none");

      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("after");

      assertThat(cluster.ledger(1).texts()).hasSize(11).contains("entry0", "after");
      assertThat(received).doesNotExist();
    }
  }

  @Test
  void unreadableSnapshotFailsStartupIfLogDependsOnIt() throws Exception {
    try (Cluster cluster = stoppedClusterWithEntries()) {
      long term = continueLogAfterSnapshot(cluster);
      Path received = Files.writeString(received(cluster, term), "none");

      assertThatThrownBy(() -> cluster.open(1, RaftConfig.Start.NEW))
          .isInstanceOf(RaftException.DamagedLog.class)
          .hasMessageContaining(received + ": it can't be installed");
      assertThat(received).exists();
    }
  }

  /**
   * The initial members were seeded with a state that isn't in the log, so a member that joins
   * later needs a snapshot.
   */
  @Test
  void joiningMemberReceivesSeededStateAsSnapshot() throws Exception {
    try (Cluster cluster = new Cluster(directory)) {
      for (long id = 1; id <= 3; id++) {
        cluster.register(id, Ports.freeAddress());
        Files.createDirectories(cluster.dir(id));
        Ledger.seed(cluster.dir(id).resolve("ledger"), "seed");
      }
      for (long id = 1; id <= 3; id++) {
        cluster.open(id, RaftConfig.Start.NEW);
      }
      cluster.awaitLeader();
      cluster.write("after");

      cluster.open(4, RaftConfig.Start.JOIN);
      cluster.addVoter(4);

      cluster.awaitReplicated("after");
      assertThat(cluster.ledger(4).texts()).containsExactly("seed", "after");
      assertThat(cluster.ledger(4).installs()).isEqualTo(1);
    }
  }

  @Test
  void damagedLogFileIsReportedAndLeftUnchanged() throws Exception {
    Cluster cluster = stoppedClusterWithEntries();
    SegmentFile segment = openSegment(cluster);
    overwrite(segment.path(), 120, new byte[] {0x55});
    byte[] before = Files.readAllBytes(segment.path());

    Throwable thrown = catchThrowable(() -> cluster.open(1, RaftConfig.Start.NEW));
    assertThat(thrown)
        .isInstanceOf(RaftException.DamagedLog.class)
        .hasMessageContaining(segment.path() + ": the file is damaged at byte ");
    assertThat(((RaftException.DamagedLog) thrown).file()).isEqualTo(segment.path());
    assertThat(Files.readAllBytes(segment.path())).isEqualTo(before);
  }

  @Test
  void entryTornByCrashIsDropped() throws Exception {
    Cluster cluster = stoppedClusterWithEntries();
    SegmentFile segment = openSegment(cluster);
    long end = segment.read().bytes();
    byte[] torn = new byte[2000];
    torn[0] = (byte) 0xE8;
    torn[1] = 0x07;
    torn[2] = 0x08;
    overwrite(segment.path(), end, torn);
    assertThat(segment.read().damage()).isEqualTo(SegmentFile.Damage.TORN);

    try (cluster) {
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("after");
      assertThat(cluster.ledger(1).texts()).hasSize(11).startsWith("entry0").endsWith("after");
    }
  }

  /** A killed process may have left entries that exist only in the file system's cache. */
  @Test
  void existingLogIsSyncedToDiskAtStartup() throws Exception {
    Cluster cluster = stoppedClusterWithEntries();
    SegmentFile segment = openSegment(cluster);

    try (cluster;
        Syncs syncs = new Syncs()) {
      cluster.open(1, RaftConfig.Start.NEW);

      assertThat(syncs.paths())
          .contains(segment.path().resolveSibling(segment.path().getFileName() + ".new"));
    }
  }

  @Test
  void voteFileDirectoriesAreSyncedDuringElection() throws Exception {
    // The sync recorder is slow to start, and no other member may start an election in the
    // meantime.
    try (Cluster cluster = new Cluster(directory).longElections().begin(3)) {
      long next = cluster.aFollower();
      try (Syncs syncs = new Syncs()) {
        Cluster.get(cluster.member(cluster.awaitLeader()).transferLeadership(next));

        List<Path> votes =
            syncs.paths().stream().filter(path -> path.endsWith("current")).distinct().toList();
        assertThat(votes)
            .hasSizeGreaterThanOrEqualTo(2)
            .anyMatch(path -> path.startsWith(cluster.dir(next)));
      }
    }
  }

  /** A sole voter becomes the leader without requesting any votes. */
  @Test
  void soleVoterSyncsItsVoteBeforeReplicatingToLearners() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.open(2, RaftConfig.Start.JOIN);
      Cluster.get(cluster.member(1).addLearner(2, cluster.address(2)));
      cluster.close(1);
      try (Syncs syncs = new Syncs()) {
        cluster.open(1, RaftConfig.Start.NEW);
        cluster.write("next term");
        cluster.awaitReplicated("next term");

        assertThat(syncs.paths())
            .anyMatch(path -> path.startsWith(cluster.dir(1)) && path.endsWith("current"));
      }
    }
  }

  @Test
  void memberRestartsWhenStateIsAheadOfLog() throws Exception {
    Cluster cluster = stoppedClusterWithEntries();
    cluster.ledger(1).persist();
    SegmentFile segment = openSegment(cluster);
    Entries.truncate(segment, 60);
    SegmentFile.Content content = segment.read();
    if (content.damage() != null) {
      Entries.truncate(segment, content.bytes());
    }

    try (cluster) {
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("after");
      assertThat(cluster.ledger(1).texts()).hasSize(11).startsWith("entry0").endsWith("after");
    }
  }

  @Test
  void missingLogFileIsDetected() throws Exception {
    Cluster cluster = stoppedClusterWithEntries();
    SegmentFile segment = openSegment(cluster);
    Files.move(segment.path(), segment.path().resolveSibling("log_inprogress_5"));

    assertThatThrownBy(() -> cluster.open(1, RaftConfig.Start.NEW))
        .isInstanceOf(RaftException.DamagedLog.class)
        .hasMessageContaining("entries starting at 0 are missing before this file");
  }

  @Test
  void forceNewClusterLetsSurvivingMemberContinueAlone() throws Exception {
    Cluster cluster = Cluster.of(3, directory);
    cluster.write("together");
    cluster.awaitReplicated("together");
    cluster.close();

    try (cluster) {
      cluster.open(2, RaftConfig.Start.FORCE_NEW);
      cluster.write("alone");

      assertThat(cluster.ledger(2).texts()).isEqualTo(List.of("together", "alone"));
      assertThat(cluster.member(2).peers()).extracting(Peer::id).containsExactly(2L);
      assertThat(cluster.ledger(2).peers()).extracting(Peer::id).containsExactly(2L);
      cluster.open(4, RaftConfig.Start.JOIN);
      cluster.addVoter(4);
      cluster.awaitReplicated("alone");
    }
  }

  /**
   * Returns a stopped single-member cluster that was restarted several times, and so has several
   * log files. Its state machine has applied all entries.
   */
  private Cluster restarted() throws Exception {
    Cluster cluster = stoppedClusterWithEntries();
    for (int start = 0; start < 3; start++) {
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("first" + start);
      cluster.write("second" + start);
      cluster.close(1);
    }
    return cluster;
  }

  @Test
  void logFilesBeforeGapAreDeletedIfMissingEntriesWereApplied() throws Exception {
    Cluster cluster = restarted();
    cluster.ledger(1).persist();
    List<SegmentFile> files = new LogFiles(openSegment(cluster).path().getParent()).list();
    Files.delete(files.get(1).path());

    try (cluster) {
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("after");

      assertThat(cluster.ledger(1).texts()).hasSize(17);
      assertThat(files.getFirst().path()).doesNotExist();
    }
  }

  @Test
  void emptyMembersFileIsRestoredFromLog() throws Exception {
    try (Cluster cluster = stoppedClusterWithEntries()) {
      Files.write(openSegment(cluster).path().resolveSibling(MembersFile.NAME), new byte[0]);

      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("after");

      assertThat(cluster.ledger(1).texts()).endsWith("entry9", "after");
    }
  }

  /**
   * Ratis truncates a log file before renaming it, so a crash in between leaves a file with fewer
   * entries than its name indicates.
   */
  @Test
  void logFileTruncatedButNotRenamedIsAccepted() throws Exception {
    Cluster cluster = restarted();
    List<SegmentFile> files = new LogFiles(openSegment(cluster).path().getParent()).list();
    Files.delete(files.getLast().path());
    SegmentFile cut = files.get(files.size() - 2);
    List<Long> ends = new ArrayList<>();
    var _ = cut.read((bytes, end) -> ends.add(end));
    try (FileChannel channel = FileChannel.open(cut.path(), StandardOpenOption.WRITE)) {
      channel.truncate(ends.get(ends.size() - 2));
    }
    Files.delete(cut.path().resolveSibling(MembersFile.NAME));

    try (cluster) {
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("after");

      assertThat(cluster.ledger(1).texts()).endsWith("first1", "after");
    }
  }
}
