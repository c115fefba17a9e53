package dev.rowan.raft.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.rowan.harness.Suite;
import dev.rowan.raft.Cluster;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Tests recovery when the disk has lost a sector of the newest log file, so that the sector reads
 * as zeros.
 */
@Suite.Ci
class DamagedSectorTest {
  private static final int SECTOR = SegmentFile.SECTOR_BYTES;

  @TempDir Path directory;

  private Cluster withEntries(int count) throws Exception {
    Cluster cluster = Cluster.of(1, directory);
    for (int i = 0; i < count; i++) {
      cluster.write(i + "-".repeat(300));
    }
    cluster.close(1);
    return cluster;
  }

  private static Path loseSector(Cluster cluster, int sector) throws IOException {
    LogFiles files = new RaftDirectory(cluster.config(1, RaftConfig.Start.NEW)).files();
    Path newest = files.list().getLast().path();
    try (FileChannel channel = FileChannel.open(newest, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.allocate(SECTOR), (long) sector * SECTOR);
    }
    return newest;
  }

  private static void assertRejected(Cluster cluster, Path file, String why) throws IOException {
    byte[] before = Files.readAllBytes(file);
    assertThatThrownBy(() -> cluster.open(1, RaftConfig.Start.NEW))
        .isInstanceOf(RaftException.DamagedLog.class)
        .hasMessageContaining(file + ": the file is damaged at byte ")
        .hasMessageContaining(why);
    assertThat(file).hasBinaryContent(before);
  }

  /** The state machine hasn't been persisted, so the entries exist only in the log. */
  @ParameterizedTest
  @ValueSource(ints = {0, 3})
  void startupFailsIfDamageIsTooExtensiveForTornWrite(int sector) throws Exception {
    Cluster cluster = withEntries(40);

    assertRejected(cluster, loseSector(cluster, sector), " entries follow");
  }

  @Test
  void startupFailsIfDamageAffectsAppliedEntry() throws Exception {
    Cluster cluster = withEntries(8);
    cluster.ledger(1).persist();

    assertRejected(cluster, loseSector(cluster, 3), ", which was already applied");
  }

  @Test
  void tornLastWriteIsTruncatedWithWarning() throws Exception {
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    var logger = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(LogFiles.class);
    logger.setLevel(Level.WARN);
    logger.addAppender(lines);
    lines.start();
    try (Cluster cluster = withEntries(8)) {
      loseSector(cluster, 3);

      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("after");

      assertThat(cluster.ledger(1).texts()).hasSizeLessThan(8).endsWith("after");
      assertThat(lines.list).singleElement().asString().contains("cut off the end of Raft's log");
    } finally {
      logger.detachAppender(lines);
    }
  }
}
