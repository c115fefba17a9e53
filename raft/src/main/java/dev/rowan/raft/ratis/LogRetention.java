package dev.rowan.raft.ratis;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.files.LogFiles;
import java.io.IOException;
import java.util.function.LongUnaryOperator;

/**
 * Decides when the state is persisted, and makes Ratis delete the entries that are no longer
 * needed.
 */
final class LogRetention {
  /**
   * Full files of the log after which the state is persisted. As many stay for members that are
   * behind. So the log has about 1 GiB at most, however large its entries are.
   */
  private static final long FILES_MAX = 128;

  private final RaftConfig.Limits limits;
  private final Leadership leadership;
  private final LogFiles files;
  private final LongUnaryOperator deletable;

  /**
   * @param deletable lowers the last entry to delete, for members that are getting a snapshot
   */
  LogRetention(
      RaftConfig.Limits limits,
      Leadership leadership,
      LogFiles files,
      LongUnaryOperator deletable) {
    this.limits = limits;
    this.leadership = leadership;
    this.files = files;
    this.deletable = deletable;
  }

  private long bytesMax() {
    return FILES_MAX * limits.segmentBytes();
  }

  /** Whether the state should be persisted after this many entries and bytes. */
  boolean isDue(long entries, long bytes) {
    return entries >= limits.snapshotEntries() || bytes >= bytesMax();
  }

  /** Deletes old files whose entries the persisted state has. */
  void deleteThrough(long persisted) throws IOException {
    long old = Math.max(persisted - limits.catchUpEntries(), files.beforeNewest(bytesMax()));
    var _ = leadership.log().purge(deletable.applyAsLong(Math.min(persisted, old)));
  }
}
