package dev.rowan.raft.ratis;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.files.ExistingLog;
import dev.rowan.raft.files.LogFiles;
import dev.rowan.raft.files.RaftDirectory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Builds Ratis' configuration. */
final class RatisProperties {
  /** The maximum number of bytes that Ratis adds to a proposal in the log. */
  static final int ENTRY_OVERHEAD_BYTES = 64 << 10;

  private static final int PREALLOCATED_BYTES = 4 << 20;

  private static final SizeInBytes UNLIMITED = SizeInBytes.valueOf(1L << 40);
  private static final int SMALL_SEGMENTS_CACHED = 3;

  private RatisProperties() {}

  static RaftProperties of(RaftConfig config, RaftDirectory directory, ExistingLog found) {
    RaftProperties properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, new PeerRpcType());
    RaftServerConfigKeys.setStorageDir(properties, List.of(directory.log().toFile()));
    timing(properties, config.timing());
    log(properties, config.limits(), found.entryBytesMax());
    durability(properties);
    disableUnusedFeatures(properties);
    return properties;
  }

  private static void timing(RaftProperties properties, RaftConfig.Timing timing) {
    TimeDuration election = time(timing.election());
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, election);
    // A follower checks for messages from its leader only once per election timeout, so it may take
    // up to two timeouts to start an election.
    RaftServerConfigKeys.Rpc.setTimeoutMax(
        properties, time(ElectionTimeout.usualMax(timing.election())));
    RaftServerConfigKeys.Rpc.setSleepTime(properties, time(timing.heartbeat()));
    RaftServerConfigKeys.LeaderElection.setPreVote(properties, true);
    // This setting is how long a leader that lost its majority waits before it campaigns again (10
    // s by default). Ratis also makes a leader step down after a process pause of this length.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, election.multiply(2));
    // By default, Ratis shuts the member down if the process was suspended for 60 s.
    RaftServerConfigKeys.setCloseThreshold(
        properties, TimeDuration.valueOf(Duration.ofDays(3650).toSeconds(), TimeUnit.SECONDS));
    RaftServerConfigKeys.setStagingTimeout(properties, time(timing.proposal()));
  }

  private static void log(RaftProperties properties, RaftConfig.Limits limits, int storedBytesMax) {
    // Ratis also applies this limit when it reads its files, which may have been written with a
    // higher limit.
    SizeInBytes entry =
        SizeInBytes.valueOf(
            Math.max(limits.entryBytesMax(), storedBytesMax) + ENTRY_OVERHEAD_BYTES);
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, entry);
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, SizeInBytes.valueOf(entry.getSize() + ENTRY_OVERHEAD_BYTES));
    // The queue is unlimited, because Ratis would block on a full queue while holding the log's
    // lock. The Proposals class limits pending entries instead.
    RaftServerConfigKeys.Log.setQueueByteLimit(properties, UNLIMITED);
    RaftServerConfigKeys.Log.setQueueElementLimit(properties, Integer.MAX_VALUE);
    RaftServerConfigKeys.Log.setSegmentSizeMax(
        properties, SizeInBytes.valueOf(limits.segmentBytes()));
    // Files are preallocated because each fdatasync of a growing file also writes the file system's
    // journal.
    RaftServerConfigKeys.Log.setPreallocatedSize(
        properties, SizeInBytes.valueOf(Math.min(PREALLOCATED_BYTES, limits.segmentBytes())));
    // Keep a few small files cached, in addition to those that a member still needs. Each election
    // closes a file, which could otherwise trigger an eviction, and Ratis hangs if an eviction
    // coincides with closing the log.
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, SMALL_SEGMENTS_CACHED);
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(
        properties, SizeInBytes.valueOf(limits.segmentBytes()));
    // LogRetention, rather than Ratis, decides when old entries are deleted.
    RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
    // Followers fetch snapshots over Rowan's own connections.
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, false);
    // The Proposals class already limits pending entries, and Ratis' own limit would count each
    // entry as a megabyte.
    RaftServerConfigKeys.Write.setElementLimit(properties, Integer.MAX_VALUE);
    RaftServerConfigKeys.Write.setByteLimit(properties, UNLIMITED);
  }

  /**
   * Sets the durability options. Most of them are defaults, but they are set explicitly because
   * every acknowledged entry depends on them.
   */
  private static void durability(RaftProperties properties) {
    RaftServerConfigKeys.Log.setUseMemory(properties, false);
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setForceSyncNum(properties, LogFiles.ENTRIES_PER_SYNC);
    RaftServerConfigKeys.Log.StateMachineData.setSync(properties, true);
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
  }

  private static void disableUnusedFeatures(RaftProperties properties) {
    // Ratis' metadata entries, which record the commit index in the log, would add an entry and an
    // fsync to each commit.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    // Ratis' merging of appends is disabled, because it costs two thread switches and only helps
    // concurrent appends. The Appender sends one append at a time.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    // Requests are never submitted twice, so Ratis doesn't need to remember them.
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, TimeDuration.ONE_SECOND);
    RaftServerConfigKeys.Read.ReadAfterWriteConsistent.setWriteIndexCacheExpiryTime(
        properties, TimeDuration.ONE_SECOND);
  }

  private static TimeDuration time(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
