package dev.rowan.raft.ratis;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.files.FoundLog;
import dev.rowan.raft.files.LogFiles;
import dev.rowan.raft.files.RaftFolder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Ratis' settings, with the reasons. */
final class RatisProperties {
  /** Bytes that Ratis adds to a proposal in the log, at most. */
  static final int ENTRY_OVERHEAD_BYTES = 64 << 10;

  private static final int PREALLOCATED_BYTES = 4 << 20;

  private static final SizeInBytes UNLIMITED = SizeInBytes.valueOf(1L << 40);
  private static final int SMALL_SEGMENTS_CACHED = 3;

  private RatisProperties() {}

  static RaftProperties of(RaftConfig config, RaftFolder folder, FoundLog found) {
    RaftProperties properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, new PeerRpcType());
    RaftServerConfigKeys.setStorageDir(properties, List.of(folder.log().toFile()));
    timing(properties, config.timing());
    log(properties, config.limits(), found.entryBytesMax());
    durability(properties);
    unused(properties);
    return properties;
  }

  private static void timing(RaftProperties properties, RaftConfig.Timing timing) {
    TimeDuration election = time(timing.election());
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, election);
    // A follower checks for its leader once in each timeout, so it may wait twice as long.
    RaftServerConfigKeys.Rpc.setTimeoutMax(
        properties, time(ElectionTimeout.usualMax(timing.election())));
    RaftServerConfigKeys.Rpc.setSleepTime(properties, time(timing.heartbeat()));
    RaftServerConfigKeys.LeaderElection.setPreVote(properties, true);
    // With the default, a leader that lost the others would not stand again for 10 s. A
    // leader also steps down after a pause of its process that is as long.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, election.multiply(2));
    // By default Ratis closes the member after the process was suspended for 60 s.
    RaftServerConfigKeys.setCloseThreshold(
        properties, TimeDuration.valueOf(Duration.ofDays(3650).toSeconds(), TimeUnit.SECONDS));
    RaftServerConfigKeys.setStagingTimeout(properties, time(timing.proposal()));
  }

  private static void log(RaftProperties properties, RaftConfig.Limits limits, int storedBytesMax) {
    // Ratis reads its files with this limit too, and they may be from a start with a higher one.
    SizeInBytes entry =
        SizeInBytes.valueOf(
            Math.max(limits.entryBytesMax(), storedBytesMax) + ENTRY_OVERHEAD_BYTES);
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, entry);
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, SizeInBytes.valueOf(entry.getSize() + ENTRY_OVERHEAD_BYTES));
    // Ratis would wait for room while it holds the log's lock. Proposals limits the waiting
    // entries.
    RaftServerConfigKeys.Log.setQueueByteLimit(properties, UNLIMITED);
    RaftServerConfigKeys.Log.setQueueElementLimit(properties, Integer.MAX_VALUE);
    RaftServerConfigKeys.Log.setSegmentSizeMax(
        properties, SizeInBytes.valueOf(limits.segmentBytes()));
    // While a file grows, each fdatasync also writes the file system's journal.
    RaftServerConfigKeys.Log.setPreallocatedSize(
        properties, SizeInBytes.valueOf(Math.min(PREALLOCATED_BYTES, limits.segmentBytes())));
    // Older files stay cached while a member needs them, and so do a few small ones, because each
    // election ends a file. If Ratis evicted one while the log is being closed, it would hang.
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, SMALL_SEGMENTS_CACHED);
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(
        properties, SizeInBytes.valueOf(limits.segmentBytes()));
    // LogRetention deletes old entries.
    RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
    // Followers fetch snapshots over our own connections.
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, false);
    // Proposals limits pending entries. Ratis' own limit counts each entry as a megabyte.
    RaftServerConfigKeys.Write.setElementLimit(properties, Integer.MAX_VALUE);
    RaftServerConfigKeys.Write.setByteLimit(properties, UNLIMITED);
  }

  /** Most of these are defaults. They are set because each acknowledged entry relies on them. */
  private static void durability(RaftProperties properties) {
    RaftServerConfigKeys.Log.setUseMemory(properties, false);
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setForceSyncNum(properties, LogFiles.ENTRIES_PER_SYNC);
    RaftServerConfigKeys.Log.StateMachineData.setSync(properties, true);
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
  }

  private static void unused(RaftProperties properties) {
    // Log metadata would add an entry and an fsync to each commit.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    // Composing helps with concurrent appends, but the Appender sends one at a time. It costs two
    // thread switches.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    // Nothing is sent twice here, so Ratis need not remember requests.
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, TimeDuration.ONE_SECOND);
    RaftServerConfigKeys.Read.ReadAfterWriteConsistent.setWriteIndexCacheExpiryTime(
        properties, TimeDuration.ONE_SECOND);
  }

  private static TimeDuration time(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
