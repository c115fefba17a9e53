package dev.rowan.raft.ratis;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMeasures;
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

/** Reacts to the writes of Ratis' log, on its worker's thread. Must exist before the log opens. */
final class LogEvents implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogEvents.class);

  /** Duration above which an fsync is logged. etcd's. */
  private static final Duration SLOW = Duration.ofSeconds(1);

  private final RaftGroupMemberId member;
  private final LogFiles files;
  private final RaftMeasures measures;
  private volatile boolean reported;

  LogEvents(RaftConfig config, LogFiles files, RaftMeasures measures) {
    this.files = files;
    this.measures = measures;
    member =
        RaftGroupMemberId.valueOf(Peers.id(config.memberId()), Peers.group(config.clusterId()));
    RatisMetrics.listen(member, this);
    checkReported();
  }

  /** Ratis derives the timer's name from a private class, and finds its metrics as a service. */
  private void checkReported() {
    Class<?> task = Internals.type("raftlog.segmented.SegmentedRaftLogWorker$StartLogSegment");
    new SegmentedRaftLogMetrics(member).startTaskExecutionTimer(task).close();
    if (!reported) {
      close();
      throw Internals.changed("it doesn't report new files of its log");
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

  /** Makes a new file's name durable before it gets entries. A failure closes Ratis. */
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
