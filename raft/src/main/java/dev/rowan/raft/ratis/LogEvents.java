package dev.rowan.raft.ratis;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.files.LogFiles;
import dev.rowan.raft.files.Peers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles write events from Ratis' log, on the thread of the log worker. Must be created before the
 * log is opened.
 */
final class LogEvents implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogEvents.class);

  /** An fsync that takes longer than this is logged. The threshold is the same as in etcd. */
  private static final Duration SLOW = Duration.ofSeconds(1);

  private final RaftGroupMemberId member;
  private final LogFiles files;
  private final RaftMetrics measures;
  private volatile boolean reported;

  LogEvents(RaftConfig config, LogFiles files, RaftMetrics measures) {
    this.files = files;
    this.measures = measures;
    member =
        RaftGroupMemberId.valueOf(Peers.id(config.memberId()), Peers.group(config.clusterId()));
    RatisMetrics.listen(member, this);
    checkReported();
  }

  /**
   * Checks that Ratis reports new log files to this class. The reports arrive through one of Ratis'
   * metrics timers. This is fragile, because Ratis names that timer after a private class, and
   * loads its metrics implementation as a service.
   */
  private void checkReported() {
    Class<?> task = RatisInternals.type("raftlog.segmented.SegmentedRaftLogWorker$StartLogSegment");
    new SegmentedRaftLogMetrics(member).startTaskExecutionTimer(task).close();
    if (!reported) {
      close();
      throw RatisInternals.incompatibleRatis("it doesn't report the creation of log files");
    }
  }

  void synced(long nanos) {
    if (nanos > SLOW.toNanos()) {
      LOG.atWarn()
          .addKeyValue("took", TimeUnit.NANOSECONDS.toMillis(nanos) + "ms")
          .log("the disk is slow: an fsync of the log took more than a second");
    }
    measures.observer().synced(nanos);
  }

  /**
   * Syncs the directory, so that a new file's name is durable before entries are written to the
   * file. A failure shuts Ratis down.
   */
  void fileStarted() {
    reported = true;
    try {
      files.sync();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    RatisMetrics.stopListening(member, this);
  }
}
