package dev.rowan.features.backup.continuous;

import java.util.Locale;

/** The parts of a continuous backup that fail and recover independently. */
public enum BackupTask {
  /** Tries each kind of bucket request at startup. */
  PERMISSIONS,
  /** Claims a generation, and uploads its snapshot. */
  SNAPSHOT,
  SEGMENT,
  RETENTION,
  DRILL,
  /**
   * Writes heartbeats if this instance is the archive's writer. Otherwise, checks that the archive
   * has a writer.
   */
  WRITER,
  /** Checks that the key file can decrypt every generation. */
  KEY,
  /** Checks that no object of the older generations is missing. */
  AUDIT;

  /** Returns the name that is used in metrics and log lines. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
