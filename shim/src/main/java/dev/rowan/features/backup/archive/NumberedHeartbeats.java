package dev.rowan.features.backup.archive;

import dev.rowan.features.backup.bucket.Bucket;
import dev.rowan.features.backup.bucket.BucketException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Heartbeats that are stored under unique names, for buckets that don't allow the {@code alive}
 * object to be overwritten. With Object Lock they accumulate, so they are grouped into directories.
 * Finding the latest one then takes only two short listings. All methods block.
 */
record NumberedHeartbeats(Bucket bucket) {
  private static final String DIRECTORY = "pulses/";
  private static final int GROUP_BEATS = 1_000;

  static String name(long claim, long beat) {
    return String.format(Locale.ROOT, "%s%09d/%012d", directory(claim), beat / GROUP_BEATS, beat);
  }

  private static String directory(long claim) {
    return String.format(Locale.ROOT, "%s%06d/", DIRECTORY, claim);
  }

  boolean exist() throws BucketException {
    return !bucket.list(DIRECTORY).isEmpty();
  }

  /**
   * Returns the name of the latest heartbeat from the writer that claimed the given generation
   * number, or null if there is none.
   */
  @Nullable String newest(long claim) throws BucketException {
    for (String group : namesIn(directory(claim), "[0-9]{9}/").reversed()) {
      List<String> heartbeats = namesIn(group, "[0-9]{12}");
      if (!heartbeats.isEmpty()) {
        return heartbeats.getLast();
      }
    }
    return null;
  }

  void delete(long claim) throws BucketException {
    for (String group : namesIn(directory(claim), "[0-9]{9}/")) {
      for (String heartbeat : namesIn(group, "[0-9]{12}").reversed()) {
        bucket.delete(heartbeat);
      }
    }
  }

  private List<String> namesIn(String directory, String pattern) throws BucketException {
    return bucket.list(directory).stream()
        .map(Bucket.Entry::name)
        .filter(name -> name.matches(pattern))
        .sorted()
        .map(name -> directory + name)
        .toList();
  }
}
