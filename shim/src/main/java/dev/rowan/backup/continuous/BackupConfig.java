package dev.rowan.backup.continuous;

import dev.rowan.backup.archive.ArchiveConfig;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The settings of a continuous backup.
 *
 * @param interval the time between two segments
 * @param retention how far back in time the store can be restored
 * @param folder the directory for temporary files, which can be as large as the store
 */
public record BackupConfig(
    ArchiveConfig archive,
    Duration interval,
    Duration retention,
    Path folder,
    boolean restoreIfEmpty) {

  private static final long PULSE_MILLIS_MIN = 1_000;
  private static final long PULSE_MILLIS_MAX = 10_000;

  /** Returns the interval between the writer's heartbeats. */
  Duration pulse() {
    return Duration.ofMillis(Math.clamp(interval.toMillis(), PULSE_MILLIS_MIN, PULSE_MILLIS_MAX));
  }
}
