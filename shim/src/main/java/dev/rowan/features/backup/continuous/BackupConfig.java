package dev.rowan.features.backup.continuous;

import dev.rowan.features.backup.archive.ArchiveConfig;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The settings of a continuous backup.
 *
 * @param interval the time between two segments
 * @param retention how far back in time the store can be restored
 * @param directory the directory for temporary files, which can be as large as the store
 */
public record BackupConfig(
    ArchiveConfig archive,
    Duration interval,
    Duration retention,
    Path directory,
    boolean restoreIfEmpty) {

  private static final long HEARTBEAT_MILLIS_MIN = 1_000;
  private static final long HEARTBEAT_MILLIS_MAX = 10_000;

  /** Returns the interval between the writer's heartbeats. */
  Duration heartbeat() {
    return Duration.ofMillis(
        Math.clamp(interval.toMillis(), HEARTBEAT_MILLIS_MIN, HEARTBEAT_MILLIS_MAX));
  }
}
