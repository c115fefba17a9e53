package dev.rowan.backup.continuous;

import java.util.Locale;

/** The parts of a continuous backup that fail and recover independently. */
public enum BackupTask {
  /** Tries each kind of call at the start. */
  PERMISSIONS,
  /** Claims a generation, and uploads its snapshot. */
  SNAPSHOT,
  SEGMENT,
  RETENTION,
  DRILL,
  /** Shows that the writer runs. The other instances check that there is one. */
  WRITER,
  /** Checks that the key file opens every generation. */
  KEY,
  /** Checks that the older generations have all their objects. */
  AUDIT;

  /** The name in metrics and log lines. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
