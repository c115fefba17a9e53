package dev.rowan.features.backup.snapshot;

import static java.util.Objects.requireNonNull;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.TempFile;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.bolt.BoltReader;
import dev.rowan.proto.rowanpb.SnapshotScope;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Reads the rows of a snapshot file whose checksum has already been verified. Not thread-safe. */
public final class SnapshotReader {
  private final BoltReader file;
  private final SnapshotHeader header;

  /** Reads a snapshot while its file is open. */
  public interface Use {
    void of(SnapshotReader snapshot) throws IOException, LogException, CommandException;
  }

  /**
   * Reads the file's {@link SnapshotHeader}. The caller remains responsible for closing the file.
   *
   * @param bytes the size without the checksum
   */
  public SnapshotReader(FileChannel channel, long bytes) throws IOException {
    file = BoltReader.of(channel, bytes);
    try {
      header = SnapshotHeader.read(file);
    } catch (CommandException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Verifies a snapshot file, which may be in a ZIP archive, and passes it on. */
  public static void read(Path file, Use use) throws LogException, CommandException {
    try (TempFile unpacked =
            ZippedSnapshot.isAt(file) ? ZippedSnapshot.unpack(file, Endpoint.TEMPORARY) : null;
        FileChannel plain = unpacked == null ? FileChannel.open(file) : null) {
      FileChannel content = unpacked == null ? requireNonNull(plain) : unpacked.channel();
      use.of(new SnapshotReader(content, Checksum.check(content, file.toString(), false)));
    } catch (IOException e) {
      throw Restore.unreadable(file.toString(), e);
    }
  }

  /**
   * Returns which keys the snapshot covers.
   *
   * @param revision the result of {@link #rows}
   */
  public SnapshotScope scope(long revision) {
    return header.scope().getRevision() == revision
        ? header.scope()
        : SnapshotScope.getDefaultInstance();
  }

  /** Returns the compact revision, or -1 if the store was never compacted. */
  public long compactRevision() {
    return header.compactRevision();
  }

  /** Reads leases, users, roles and alarms. */
  public void meta(Consumer<MetaRow> rows) throws IOException {
    for (SnapshotBucket kept : SnapshotBucket.values()) {
      file.<IOException>forEach(kept.bucket, (key, value) -> rows.accept(kept.row(key, value)));
    }
  }

  /** Reads the key changes, and returns the latest revision. */
  public long rows(RowSink rows) throws IOException, LogException {
    RestoredHistory history = new RestoredHistory(compactRevision(), rows);
    file.forEach(EtcdBuckets.KEY, history);
    return history.revision();
  }
}
