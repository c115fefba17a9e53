package dev.rowan.backup.continuous;

import dev.rowan.backup.archive.ArchiveConfig;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The settings of a continuous backup.
 *
 * @param interval between two segments
 * @param retention how far back a moment can be restored
 * @param folder for temporary files as large as the store
 */
public record BackupConfig(
    ArchiveConfig archive,
    Duration interval,
    Duration retention,
    Path folder,
    boolean restoreIfEmpty) {

  private static final long PULSE_MILLIS_MIN = 1_000;
  private static final long PULSE_MILLIS_MAX = 10_000;

  /** The time between two of the writer's signs of life. */
  Duration pulse() {
    return Duration.ofMillis(Math.clamp(interval.toMillis(), PULSE_MILLIS_MIN, PULSE_MILLIS_MAX));
  }
}
