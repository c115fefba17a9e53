package dev.rowan.features.backup.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.features.backup.snapshot.bolt.BoltReader;
import dev.rowan.features.backup.snapshot.bolt.DamagedException;
import dev.rowan.fuzz.FuzzContract;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;

/**
 * Fuzzes the restore with damaged snapshots. The sample is a small etcd 3.7 snapshot with changed,
 * deleted and compacted keys, a lease, a user, a role and an alarm.
 */
class SnapshotFuzzTest extends FuzzContract {
  private static final int PAGE_BYTES = 4096;

  /**
   * The offset and length of the checksummed region of a meta page. The checksum directly follows
   * this region.
   */
  private static final int META = 16;

  private static final int CHECKED_BYTES = 56;

  private final Path path;
  private final FileChannel file;

  SnapshotFuzzTest() throws IOException {
    path = Files.createTempFile("fuzz", ".db");
    file = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  @AfterEach
  void delete() throws IOException {
    file.close();
    Files.delete(path);
  }

  @Override
  protected List<byte[]> samples() throws IOException {
    try (var in =
        new GZIPInputStream(
            Objects.requireNonNull(getClass().getResourceAsStream("etcd-snapshot.gz")))) {
      return List.of(in.readAllBytes());
    }
  }

  @Override
  protected void read(byte[] input) throws IOException, LogException {
    restore(input);
    if (withChecksums(input)) {
      restore(input);
    }
  }

  private void restore(byte[] input) throws IOException, LogException {
    ByteBuffer bytes = ByteBuffer.wrap(input);
    while (bytes.hasRemaining()) {
      file.write(bytes, bytes.position());
    }
    file.truncate(input.length);
    try {
      BoltReader reader = BoltReader.of(file, input.length);
      SnapshotHeader header = SnapshotHeader.read(reader);
      RestoreTarget target = new RestoreTarget("memory", new ValidatingLoad(), null);
      reader.forEach(EtcdBuckets.KEY, new RestoredHistory(header.compactRevision(), target::add));
      for (SnapshotBucket kept : SnapshotBucket.values()) {
        reader.<LogException>forEach(kept.bucket, (key, value) -> target.add(kept.row(key, value)));
      }
      target.finish(1, header.compactRevision());
    } catch (DamagedException | CommandException e) {
      assertThat(e.getMessage()).isNotBlank();
    }
  }

  /** Corrects the checksums of modified meta pages. Returns false if they were already correct. */
  private static boolean withChecksums(byte[] input) {
    boolean changed = false;
    ByteBuffer bytes = ByteBuffer.wrap(input).order(ByteOrder.LITTLE_ENDIAN);
    for (int at = META; at <= PAGE_BYTES + META; at += PAGE_BYTES) {
      if (at + CHECKED_BYTES + Long.BYTES <= input.length) {
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < CHECKED_BYTES; i++) {
          hash = (hash ^ (bytes.get(at + i) & 0xff)) * 0x100000001b3L;
        }
        changed |= bytes.getLong(at + CHECKED_BYTES) != hash;
        bytes.putLong(at + CHECKED_BYTES, hash);
      }
    }
    return changed;
  }

  /** A bulk load that validates the rows it receives, and then discards them. */
  private static final class ValidatingLoad implements BulkLoad {
    private final Set<String> meta = new HashSet<>();
    private long newestId;

    @Override
    public void add(List<LogRow> rows, List<MetaRow> more) {
      for (LogRow row : rows) {
        assertThat(row.id()).isGreaterThan(newestId);
        assertThat(row.key()).isNotEqualTo(ByteString.EMPTY);
        newestId = row.id();
      }
      for (MetaRow row : more) {
        assertThat(meta.add(row.bucket() + row.id().toString(StandardCharsets.ISO_8859_1)))
            .isTrue();
      }
    }

    @Override
    public Head finish(long revision, long compactRevision, long prunedRevision) {
      return new Head(2, revision, compactRevision, 1, 1);
    }

    @Override
    public void close() {}
  }
}
