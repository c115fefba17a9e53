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
  DRILL;

  /** The name in metrics and log lines. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
