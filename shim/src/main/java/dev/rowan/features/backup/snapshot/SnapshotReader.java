package dev.rowan.features.backup.snapshot;

import dev.rowan.base.command.CommandException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.features.backup.snapshot.bolt.BoltReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.function.Consumer;

/** Reads the rows of a snapshot file whose checksum has already been verified. Not thread-safe. */
public final class SnapshotReader {
  private final BoltReader file;
  private final long compactRevision;

  /**
   * Reads the file's {@link SnapshotHeader}. The caller remains responsible for closing the file.
   *
   * @param bytes the size without the checksum
   */
  public SnapshotReader(FileChannel channel, long bytes) throws IOException {
    file = BoltReader.of(channel, bytes);
    try {
      compactRevision = SnapshotHeader.read(file).compactRevision();
    } catch (CommandException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Returns the compact revision, or -1 if the store was never compacted. */
  public long compactRevision() {
    return compactRevision;
  }

  /** Reads leases, users, roles and alarms. */
  public void meta(Consumer<MetaRow> rows) throws IOException {
    for (SnapshotBucket kept : SnapshotBucket.values()) {
      file.<IOException>forEach(kept.bucket, (key, value) -> rows.accept(kept.row(key, value)));
    }
  }

  /** Reads the key changes, and returns the latest revision. */
  public long rows(RowSink rows) throws IOException, LogException {
    RestoredHistory history = new RestoredHistory(compactRevision, rows);
    file.forEach(EtcdBuckets.KEY, history);
    return history.revision();
  }
}
