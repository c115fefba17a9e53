package dev.rowan.it.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Folders;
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
 * What becomes of a member whose files a power cut, a disk or an operator has damaged. All tests
 * use one follower of one quorum. Those that change the quorum run last.
 */
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
@Suite.Quorum
final class MemberDamageIT {
  private static final int HEADER_BYTES = 100;
  private static final String WHAT_TO_DO = "remove this one from the cluster";

  private QuorumGroup group;
  private int damaged;
  private long damagedId;

  /** A copy of the member's data from before the test. */
  private Path whole;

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
  void stopAndCopy(@TempDir Path folder) {
    if (group.member(damaged).process().isAlive()) {
      stopAfterSomeEntries();
    }
    whole = folder.resolve("data");
    Folders.copy(data(), whole);
  }

  /** A member that refused to start has acknowledged nothing since the copy. */
  @AfterEach
  void repair() throws IOException {
    if (!group.member(damaged).process().isAlive()) {
      QuorumGroup.delete(data());
      Folders.copy(whole, data());
    }
  }

  /** More entries follow while the member is stopped. */
  private void stopAfterSomeEntries() {
    for (int i = 0; i < 20; i++) {
      group.put(damaged, "key" + i, "v".repeat(500));
    }
    assertThat(group.member(damaged).process().terminate()).isZero();
    group.put(group.leader(), "later", "1");
  }

  private Path data() {
    return group.folder(damaged).resolve("data");
  }

  private Path newestSegment() throws IOException {
    try (Stream<Path> files = Files.walk(data().resolve("raft"))) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("log_"))
          .max(Comparator.comparing(Path::toString))
          .orElseThrow();
    }
  }

  /** Where the zeros begin that are set aside for more. */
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

  /** Starts a member that cannot; returns why. */
  private String rejection() {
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
  void entryThatAPowerCutToreIsGivenByTheOthers() throws Exception {
    Path segment = newestSegment();
    // The length of an entry of 500 bytes, and a fifth of the entry.
    byte[] part = new byte[102];
    Arrays.fill(part, (byte) 'v');
    part[0] = (byte) 0xF4;
    part[1] = 0x03;
    overwrite(segment, Files.size(segment), part);

    group.start(damaged).awaitReady();

    group.put(damaged, "after", "1");
    group.awaitSame();
  }

  /** A power cut can't take an applied entry, because the entry was on disk before. */
  @Test
  void lossOfAnAppliedEntryIsNamed() throws Exception {
    Path segment = newestSegment();
    try (FileChannel channel = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      channel.truncate(end(segment) - 100);
    }

    assertThat(rejection()).contains("which was applied", WHAT_TO_DO);
  }

  /** And what the message says to do about it helps. */
  @Test
  @Order(Order.DEFAULT + 3)
  void flippedByteIsNamedAndTheMemberIsReplaced() throws Exception {
    Path segment = newestSegment();
    int middle = end(segment) / 2;
    byte there = Files.readAllBytes(segment)[middle];
    overwrite(segment, middle, new byte[] {(byte) (there ^ 0x10)});

    assertThat(rejection())
        .contains(segment.getFileName().toString(), "it is damaged at byte", WHAT_TO_DO);

    group.remove(group.leader(), damagedId);
    QuorumGroup.delete(data());
    group.joinAgain(group.leader(), damaged);
    group.put(damaged, "after", "1");
    group.awaitSame();
  }

  @Test
  void damagedDatabaseIsNamed() throws Exception {
    Path database = data().resolve("rowan.db");
    byte[] noise = new byte[Math.toIntExact(Files.size(database)) - HEADER_BYTES];
    Arrays.fill(noise, (byte) 0xA5);
    overwrite(database, HEADER_BYTES, noise);

    assertThat(rejection()).contains(database.toString(), WHAT_TO_DO);
  }

  /** As long as the log has all that was in it. */
  @Test
  void missingDatabaseIsMadeAgainFromTheLog() throws Exception {
    deleteDatabase();

    group.start(damaged).awaitReady();

    group.put(damaged, "after", "1");
    group.awaitSame();
  }

  @Test
  @Order(Order.DEFAULT + 1)
  void missingDatabaseThatTheLogHasNotIsNamed() throws Exception {
    group.start(damaged, "--snapshot-count=10", "--snapshot-catchup-entries=1").awaitReady();
    for (int i = 0; i < 40; i++) {
      group.put(0, "key" + i, "v".repeat(1 << 20));
    }
    stopAfterSomeEntries();
    deleteDatabase();

    assertThat(rejection()).contains("entries from 0 on are missing", WHAT_TO_DO);
  }

  /** It might vote twice in a term, and not know of what it has acknowledged. */
  @Test
  @Order(Order.DEFAULT + 2)
  void missingLogIsNamedWhetherTheOthersRunOrNot() throws Exception {
    QuorumGroup.delete(data().resolve("raft"));

    assertThat(rejection()).contains("has already been bootstrapped");

    List<Integer> others = List.of((damaged + 1) % 3, (damaged + 2) % 3);
    others.forEach(group::kill);
    try {
      assertThat(rejection()).contains("is missing, though its state is at entry", WHAT_TO_DO);
    } finally {
      // Neither is ready before the other runs.
      others.stream().map(group::start).toList().forEach(ServerProcess::awaitReady);
    }
  }
}
