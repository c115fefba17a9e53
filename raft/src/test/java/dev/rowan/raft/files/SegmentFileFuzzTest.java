package dev.rowan.raft.files;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.fuzz.Choices;
import dev.rowan.fuzz.FileFuzzContract;
import dev.rowan.raft.files.SegmentFile.Content;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/** Fuzzes the reader with truncated and damaged log files. */
class SegmentFileFuzzTest extends FileFuzzContract {
  @Override
  protected List<byte[]> samples() throws IOException {
    return List.of(
        SegmentFile.HEADER,
        log(entry(1, 5)),
        log(entry(1, 5), entry(2, 300), entry(3, 0)),
        log(entry(1, 2000), new byte[700]),
        log(entry(1, 40), new byte[] {(byte) 0xff, (byte) 0xff, (byte) 0xff, (byte) 0xff, 7}));
  }

  private static byte[] log(byte[]... entries) {
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    log.writeBytes(SegmentFile.HEADER);
    for (byte[] entry : entries) {
      log.writeBytes(entry);
    }
    return log.toByteArray();
  }

  /**
   * Encodes an entry as it is stored in the file: its length, its bytes, and the checksum of both.
   */
  private static byte[] entry(long index, int dataBytes) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Entries.proposal(index, new byte[dataBytes]).writeDelimitedTo(out);
    CRC32C crc = new CRC32C();
    crc.update(out.toByteArray());
    out.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array());
    return out.toByteArray();
  }

  @Override
  protected void read(byte[] input) throws IOException {
    damagedFilesAreReadToTheDamage(input);
    wholeFilesAreReadWhole(new Choices(input));
  }

  private void damagedFilesAreReadToTheDamage(byte[] input) throws IOException {
    Files.write(file, input);
    for (long last : new long[] {-1, 3}) {
      SegmentFile segment = new SegmentFile(file, 1, last);
      Content content = segment.read();
      assertThat(content.bytes()).isBetween(0L, (long) input.length);
      assertThat(content.lastEntry() != null).isEqualTo(content.entries() > 0);
    }
    Content content = new SegmentFile(file, 1, -1).read();
    if (content.entries() > 0) {
      Files.write(file, Arrays.copyOf(input, (int) content.bytes()));
      assertThat(new SegmentFile(file, 1, 3).read())
          .isEqualTo(new Content(content.entries(), content.bytes(), content.lastEntry(), null));
    }
  }

  private void wholeFilesAreReadWhole(Choices choices) throws IOException {
    List<byte[]> entries = new ArrayList<>();
    int count = choices.below(5);
    for (int i = 1; i <= count; i++) {
      entries.add(entry(i, choices.below(256) * choices.below(20)));
    }
    Files.write(file, log(entries.toArray(byte[][]::new)));

    Content content = new SegmentFile(file, 1, -1).read();

    assertThat(content.entries()).isEqualTo(count);
    assertThat(content.damage()).isNull();
    assertThat(content.lastEntry() == null ? 0 : content.lastEntry().getIndex()).isEqualTo(count);
  }
}
