package dev.rowan.it.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Directories;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how a member behaves after its files were damaged by a power failure, a disk fault or an
 * operator. All tests use the same follower of the same quorum, so the tests that change the quorum
 * run last.
 */
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
@Suite.Quorum
final class MemberDamageIT {
  private static final int HEADER_BYTES = 100;
  private static final String REMEDY = "remove this one from the cluster";

  private QuorumGroup group;
  private int damaged;
  private long damagedId;

  /** An undamaged copy of the member's data, taken before the test. */
  private Path undamagedCopy;

  @BeforeAll
  void startQuorum() {
    group = QuorumGroup.started(3);
    damaged = group.follower();
    damagedId = group.id(damaged);
  }

  @AfterAll
  void stopQuorum() {
    group.close();
  }

  @BeforeEach
  void stopAndCopy(@TempDir Path directory) {
    if (group.member(damaged).process().isAlive()) {
      stopAfterSomeEntries();
    }
    undamagedCopy = directory.resolve("data");
    Directories.copy(data(), undamagedCopy);
  }

  /**
   * Restores the member's data from the undamaged copy. This is safe because the damaged member
   * refused to start, and so has acknowledged nothing since the copy was taken.
   */
  @AfterEach
  void repair() throws IOException {
    if (!group.member(damaged).process().isAlive()) {
      QuorumGroup.delete(data());
      Directories.copy(undamagedCopy, data());
    }
  }

  /**
   * Writes some entries, stops the member, and then writes another entry that the member misses.
   */
  private void stopAfterSomeEntries() {
    for (int i = 0; i < 20; i++) {
      group.put(damaged, "key" + i, "v".repeat(500));
    }
    assertThat(group.member(damaged).process().terminate()).isZero();
    group.put(group.leader(), "later", "1");
  }

  private Path data() {
    return group.directory(damaged).resolve("data");
  }

  private Path newestSegment() throws IOException {
    try (Stream<Path> files = Files.walk(data().resolve("raft"))) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("log_"))
          .max(Comparator.comparing(Path::toString))
          .orElseThrow();
    }
  }

  /** Returns the offset at which a segment's entries end and its preallocated zeros begin. */
  private static int end(Path segment) throws IOException {
    byte[] bytes = Files.readAllBytes(segment);
    int end = bytes.length;
    while (bytes[end - 1] == 0) {
      end--;
    }
    return end;
  }

  private static void overwrite(Path file, long at, byte[] with) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(with), at);
    }
  }

  /**
   * Starts the damaged member, asserts that it exits with an error, and returns the last line of
   * its log.
   */
  private String startupError() {
    ServerProcess process = group.start(damaged);
    assertThat(process.awaitExit()).as(process.log()).isEqualTo(1);
    String log = process.log().strip();
    return log.substring(log.lastIndexOf('\n') + 1);
  }

  private void deleteDatabase() throws IOException {
    for (String suffix : List.of("", "-wal", "-shm")) {
      Files.deleteIfExists(data().resolve("rowan.db" + suffix));
    }
  }

  @Test
  void memberWithTornLastEntryStartsAndCatchesUp() throws Exception {
    Path segment = newestSegment();
    // The torn entry declares a length of 500 bytes, but contains only 100.
    byte[] part = new byte[102];
    Arrays.fill(part, (byte) 'v');
    part[0] = (byte) 0xF4;
    part[1] = 0x03;
    overwrite(segment, Files.size(segment), part);

    group.start(damaged).awaitReady();

    group.put(damaged, "after", "1");
    group.awaitEqualHashes();
  }

  /**
   * A missing applied entry indicates damage rather than a power failure, because entries are
   * synced to disk before they are applied.
   */
  @Test
  void startupFailsIfAppliedEntryIsLost() throws Exception {
    Path segment = newestSegment();
    try (FileChannel channel = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      channel.truncate(end(segment) - 100);
    }

    assertThat(startupError()).contains("which was already applied", REMEDY);
  }

  /** Also checks that the remedy in the error message works. */
  @Test
  @Order(Order.DEFAULT + 3)
  void memberWithCorruptLogFailsToStartButCanBeReplaced() throws Exception {
    Path segment = newestSegment();
    int middle = end(segment) / 2;
    byte original = Files.readAllBytes(segment)[middle];
    overwrite(segment, middle, new byte[] {(byte) (original ^ 0x10)});

    assertThat(startupError())
        .contains(segment.getFileName().toString(), "the file is damaged at byte", REMEDY);

    group.remove(group.leader(), damagedId);
    QuorumGroup.delete(data());
    group.joinAgain(group.leader(), damaged);
    group.put(damaged, "after", "1");
    group.awaitEqualHashes();
  }

  @Test
  void startupFailsIfDatabaseIsCorrupt() throws Exception {
    Path database = data().resolve("rowan.db");
    byte[] noise = new byte[Math.toIntExact(Files.size(database)) - HEADER_BYTES];
    Arrays.fill(noise, (byte) 0xA5);
    overwrite(database, HEADER_BYTES, noise);

    assertThat(startupError()).contains(database.toString(), REMEDY);
  }

  /** The database can be rebuilt only if the Raft log has never been truncated. */
  @Test
  void missingDatabaseIsRebuiltFromRaftLog() throws Exception {
    deleteDatabase();

    group.start(damaged).awaitReady();

    group.put(damaged, "after", "1");
    group.awaitEqualHashes();
  }

  @Test
  @Order(Order.DEFAULT + 1)
  void startupFailsIfDatabaseIsMissingAndRaftLogIsTruncated() throws Exception {
    group.start(damaged, "--snapshot-count=10", "--snapshot-catchup-entries=1").awaitReady();
    for (int i = 0; i < 40; i++) {
      group.put(0, "key" + i, "v".repeat(1 << 20));
    }
    stopAfterSomeEntries();
    deleteDatabase();

    assertThat(startupError()).contains("entries starting at 0 are missing", REMEDY);
  }

  /**
   * Without its Raft log, the member might vote twice in a term, and wouldn't know which entries it
   * has acknowledged.
   */
  @Test
  @Order(Order.DEFAULT + 2)
  void startupFailsWithoutRaftLogWhetherOrNotPeersAreRunning() throws Exception {
    QuorumGroup.delete(data().resolve("raft"));

    assertThat(startupError()).contains("has already been bootstrapped");

    List<Integer> others = List.of((damaged + 1) % 3, (damaged + 2) % 3);
    others.forEach(group::kill);
    try {
      // This file records that the cluster rejected the member above. If it remained, the member
      // would wait for its peers instead of exiting.
      Files.delete(data().resolve("refused-by-cluster"));
      assertThat(startupError()).contains("is missing, though its state is at entry", REMEDY);
    } finally {
      // Both members are started before waiting, because neither becomes ready until the other is
      // running.
      others.stream().map(group::start).toList().forEach(ServerProcess::awaitReady);
    }
  }
}
