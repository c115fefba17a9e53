package dev.rowan.raft.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SegmentFileTest {
  private static final int SECTOR = 512;

  @TempDir Path directory;

  @Test
  void fileNameWithOverlongIndexIsNotALogFile() {
    assertThat(SegmentFile.of(Path.of("log_1-99999999999999999999"))).isNull();
    assertThat(SegmentFile.of(Path.of("log_inprogress_99999999999999999999"))).isNull();
    assertThat(SegmentFile.of(Path.of("log_1-20"))).isNotNull();
  }

  private SegmentFile tenEntries(int dataBytes, int reservedBytes) throws IOException {
    SegmentFile file = SegmentFile.open(directory, 1);
    byte[] data = "x".repeat(dataBytes).getBytes(StandardCharsets.UTF_8);
    file.write(LongStream.rangeClosed(1, 10).mapToObj(i -> Entries.proposal(i, data)).toList());
    Files.write(file.path(), new byte[reservedBytes], StandardOpenOption.APPEND);
    return file;
  }

  private static void overwrite(SegmentFile file, long at, byte[] bytes) throws IOException {
    try (FileChannel channel = FileChannel.open(file.path(), StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(bytes), at);
    }
  }

  /**
   * Returns a log file in which the given sector never reached the disk. The file has ten entries,
   * each slightly larger than a sector.
   */
  private SegmentFile withLostSector(int sector) throws IOException {
    SegmentFile file = tenEntries(SECTOR, 0);
    overwrite(file, (long) sector * SECTOR, new byte[SECTOR]);
    return file;
  }

  /**
   * With the wrong length, an entry extends into the preallocated zeros, or past the end of the
   * file.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 1 << 18})
  void wrongEntryLengthIsReportedAsCorruption(int reservedBytes) throws IOException {
    SegmentFile file = tenEntries(300, reservedBytes);
    byte[] whole = Files.readAllBytes(file.path());
    int entryBytes = (int) (file.read().bytes() - SegmentFile.HEADER.length) / 10;
    for (int entry = 0; entry < 10; entry++) {
      int second = SegmentFile.HEADER.length + entry * entryBytes + 1;
      overwrite(file, second, new byte[] {(byte) (whole[second] ^ 0x80)});

      assertThat(file.read().entries()).isEqualTo(entry);
      assertThat(file.read().damage()).isEqualTo(SegmentFile.Damage.BROKEN);
      overwrite(file, second, new byte[] {whole[second]});
    }
  }

  @Test
  void unwrittenSectorInOpenSegmentIsTreatedAsTornWrite() throws IOException {
    SegmentFile.Content content = withLostSector(4).read();

    assertThat(content.damage()).isEqualTo(SegmentFile.Damage.TORN);
    assertThat(content.entries()).isEqualTo(3);
  }

  @Test
  void newFileWithoutItsFirstSectorHasNoEntries() throws IOException {
    SegmentFile.Content content = withLostSector(0).read();

    assertThat(content.damage()).isEqualTo(SegmentFile.Damage.TORN);
    assertThat(content.entries()).isZero();
  }

  @Test
  void missingSectorInClosedSegmentIsReportedAsCorruption() throws IOException {
    SegmentFile finished = withLostSector(4).renamed(10);

    assertThat(finished.read().damage()).isEqualTo(SegmentFile.Damage.BROKEN);
  }
}
