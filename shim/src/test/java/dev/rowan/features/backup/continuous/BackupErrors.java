package dev.rowan.features.backup.continuous;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** Collects the current errors of a backup's tasks, for use in the message of a failed test. */
public final class BackupErrors {
  private BackupErrors() {}

  public static List<String> of(BackupStatus status) {
    return Arrays.stream(BackupTask.values()).map(status::error).filter(Objects::nonNull).toList();
  }
}
