package dev.rowan.backup.archive;

import dev.rowan.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Ready;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One snapshot and the segments after it, all from one process.
 *
 * @param name its number, and the random id of its writer
 * @param complete whether the object {@code ready} exists
 * @param ready null if that object is missing, damaged or unreadable
 * @param unreadable why the bucket or this version can't read it; otherwise null
 */
public record Generation(
    String name, boolean complete, @Nullable Ready ready, @Nullable IOException unreadable) {

  static final Pattern NAME = Pattern.compile("[0-9]{6,18}-[0-9a-f]{16}");

  /** Makes the name of a generation. */
  public static String name(long number, long writer) {
    return String.format(Locale.ROOT, "%06d-%016x", number, writer);
  }

  /** The number in a generation's name. */
  public static long number(String name) {
    return Long.parseLong(name.substring(0, name.indexOf('-')));
  }

  /** The writer in a generation's name. */
  public static long writer(String name) {
    return Long.parseUnsignedLong(name.substring(name.indexOf('-') + 1), 16);
  }

  public long number() {
    return number(name);
  }

  public long writer() {
    return writer(name);
  }

  /** Whether this is the rest of a deletion, which begins with the claim and {@code ready}. */
  public boolean isLeftOver(List<Long> claims, List<Generation> all) {
    return !complete
        && !claims.contains(number())
        && all.stream().anyMatch(later -> later.ready != null && later.number() > number());
  }

  /** Fails if the bucket could not return {@code ready} for now, so that nothing is known. */
  void checkAnswered() throws BucketException {
    if (unreadable instanceof BucketException failure && failure.isTemporary()) {
      throw failure;
    }
  }

  /** Says why a generation without a usable {@code ready} cannot be restored. */
  public String notReady() {
    return unreadable != null
        ? String.valueOf(unreadable.getMessage())
        : name + "/" + Archive.READY + " is " + (complete ? "damaged" : "missing");
  }

  /** The id of its store; 0 if that is unknown. */
  public long clusterId() {
    return ready == null ? 0 : ready.getHead().getClusterId();
  }

  /** The time of its snapshot, for a generation that is ready. */
  public Instant began() {
    return Instant.ofEpochMilli(Objects.requireNonNull(ready).getTimeMs());
  }
}
