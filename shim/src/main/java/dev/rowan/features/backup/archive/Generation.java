package dev.rowan.features.backup.archive;

import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Ready;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One snapshot and the segments that follow it, all written by the same process.
 *
 * @param name the generation's number followed by the random id of its writer
 * @param complete whether the {@code ready} object exists
 * @param ready the content of that object, or null if it is missing, damaged or unreadable
 * @param unreadable the error if that object can't be fetched, or can't be read by this version of
 *     Rowan; otherwise null
 */
public record Generation(
    String name, boolean complete, @Nullable Ready ready, @Nullable IOException unreadable) {

  static final Pattern NAME = Pattern.compile("[0-9]{6,18}-[0-9a-f]{16}");

  /** Builds the name of a generation. */
  public static String name(long number, long writer) {
    return String.format(Locale.ROOT, "%06d-%016x", number, writer);
  }

  /** Extracts the generation number from a generation's name. */
  public static long number(String name) {
    return Long.parseLong(name.substring(0, name.indexOf('-')));
  }

  /** Extracts the writer id from a generation's name. */
  public static long writer(String name) {
    return Long.parseUnsignedLong(name.substring(name.indexOf('-') + 1), 16);
  }

  public long number() {
    return number(name);
  }

  public long writer() {
    return writer(name);
  }

  /**
   * Returns whether this generation was only partly deleted. Deletion starts with the generation's
   * claim and its {@code ready} object.
   */
  public boolean isLeftOver(List<Long> claims, List<Generation> all) {
    return !complete
        && !claims.contains(number())
        && all.stream().anyMatch(later -> later.ready != null && later.number() > number());
  }

  /**
   * Throws if reading {@code ready} failed temporarily, in which case the state of this generation
   * is unknown.
   */
  void throwIfTemporarilyUnreadable() throws BucketException {
    if (unreadable instanceof BucketException failure && failure.isTemporary()) {
      throw failure;
    }
  }

  /** Explains why a generation without a usable {@code ready} object cannot be restored. */
  public String notReadyReason() {
    return unreadable != null
        ? String.valueOf(unreadable.getMessage())
        : name + "/" + Archive.READY + " is " + (complete ? "damaged" : "missing");
  }

  /** Returns the cluster id of the archived store, or 0 if it is unknown. */
  public long clusterId() {
    return ready == null ? 0 : ready.getHead().getClusterId();
  }

  /**
   * Returns the timestamp of the snapshot. The generation's {@code ready} object must have been
   * read successfully.
   */
  public Instant snapshotTime() {
    return Instant.ofEpochMilli(Objects.requireNonNull(ready).getTimeMs());
  }
}
