package dev.rowan.backup.archive;

import dev.rowan.backup.bucket.Bucket;
import dev.rowan.backup.bucket.BucketException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Heartbeats that are stored under unique names, for buckets that don't allow {@code alive} to be
 * overwritten. A locked bucket retains all of them, so they are grouped into directories, and two
 * short listings are enough to find the latest. All methods block.
 */
record NumberedPulses(Bucket bucket) {
  private static final String FOLDER = "pulses/";
  private static final int GROUP_BEATS = 1_000;

  static String name(long claim, long beat) {
    return String.format(Locale.ROOT, "%s%09d/%012d", folder(claim), beat / GROUP_BEATS, beat);
  }

  private static String folder(long claim) {
    return String.format(Locale.ROOT, "%s%06d/", FOLDER, claim);
  }

  boolean exist() throws BucketException {
    return !bucket.list(FOLDER).isEmpty();
  }

  /** Returns the name of a claim's latest heartbeat, or null if it has none. */
  @Nullable String newest(long claim) throws BucketException {
    for (String group : namesIn(folder(claim), "[0-9]{9}/").reversed()) {
      List<String> pulses = namesIn(group, "[0-9]{12}");
      if (!pulses.isEmpty()) {
        return pulses.getLast();
      }
    }
    return null;
  }

  void delete(long claim) throws BucketException {
    for (String group : namesIn(folder(claim), "[0-9]{9}/")) {
      for (String pulse : namesIn(group, "[0-9]{12}").reversed()) {
        bucket.delete(pulse);
      }
    }
  }

  private List<String> namesIn(String folder, String pattern) throws BucketException {
    return bucket.list(folder).stream()
        .map(Bucket.Entry::name)
        .filter(name -> name.matches(pattern))
        .sorted()
        .map(name -> folder + name)
        .toList();
  }
}
