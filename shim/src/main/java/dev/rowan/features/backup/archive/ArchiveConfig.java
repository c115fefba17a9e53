package dev.rowan.features.backup.archive;

import dev.rowan.features.backup.bucket.BucketConfig;

/** The location of an archive, and its encryption keys. The string form is the archive's URL. */
public record ArchiveConfig(BucketConfig bucket, ArchiveKeys keys) {
  /** Opens the archive without contacting its bucket. */
  public Archive open() {
    return new Archive(bucket.open(), keys, toString());
  }

  /**
   * Opens the archive for a command-line tool, which waits and retries when its requests are
   * throttled.
   */
  Archive openForCommand() {
    Archive archive = open();
    archive.bucket().retryWhenThrottled();
    return archive;
  }

  @Override
  public String toString() {
    return bucket.toString();
  }
}
