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
    ArchiveConfig archive, Duration interval, Duration retention, Path folder) {}
