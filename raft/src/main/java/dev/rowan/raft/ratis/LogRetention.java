package dev.rowan.raft.ratis;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.files.LogFiles;
import java.io.IOException;
import java.util.function.LongUnaryOperator;

/**
 * Decides when the state machine is persisted, and makes Ratis delete the entries that are no
 * longer needed.
 */
final class LogRetention {
  /**
   * The state machine is persisted each time this many log files have been filled. The same number
   * of files is retained for lagging members. This limits the log to about 1 GiB, regardless of the
   * size of its entries.
   */
  private static final long FILES_MAX = 128;

  private final RaftConfig.Limits limits;
  private final RatisState leadership;
  private final LogFiles files;
  private final LongUnaryOperator deletable;

  /**
   * @param deletable caps the truncation index, to keep the entries needed by members that are
   *     receiving a snapshot
   */
  LogRetention(
      RaftConfig.Limits limits,
      RatisState leadership,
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

  /** Returns whether the state machine should be persisted after this many entries and bytes. */
  boolean isDue(long entries, long bytes) {
    return entries >= limits.snapshotEntries() || bytes >= bytesMax();
  }

  /** Deletes old log files whose entries are all covered by the persisted state machine. */
  void deleteThrough(long persisted) throws IOException {
    long old = Math.max(persisted - limits.catchUpEntries(), files.beforeNewest(bytesMax()));
    var _ = leadership.log().purge(deletable.applyAsLong(Math.min(persisted, old)));
  }
}
