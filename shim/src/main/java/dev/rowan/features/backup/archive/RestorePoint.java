package dev.rowan.features.backup.archive;

import dev.rowan.features.backup.bucket.Bucket;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An archived state of the store: either a generation's snapshot or the end of a segment.
 *
 * @param number the segment number, starting at 1, or 0 for the snapshot
 * @param time an upper bound on the time of every write in this state
 * @param bytes the size of the object in the bucket
 */
public record RestorePoint(
    Generation generation, int number, long revision, Instant time, long bytes) {
  /** The maximum tolerated clock skew. A larger difference is treated as a clock jump. */
  public static final Duration SKEW_MAX = Duration.ofMinutes(1);

  static final String SNAPSHOT = "snapshot";

  private static final Pattern SEGMENT =
      Pattern.compile("([0-9]{8})-([0-9]{1,18})-([0-9]{8}T[0-9]{6}\\.[0-9]{3}Z)");
  private static final DateTimeFormatter IN_NAMES =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final DateTimeFormatter IN_TEXT =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** Parses the name of a segment. Returns null if the entry is not a segment. */
  static @Nullable RestorePoint ofSegment(Generation generation, Bucket.Entry entry) {
    Matcher parts = SEGMENT.matcher(entry.name());
    Instant time = parts.matches() ? parseTime(parts.group(3)) : null;
    if (time == null) {
      return null;
    }
    int number = Integer.parseInt(parts.group(1));
    return new RestorePoint(
        generation, number, Long.parseLong(parts.group(2)), time, entry.bytes());
  }

  /** Formats a timestamp for use in an object name. */
  public static String formatTime(Instant time) {
    return IN_NAMES.format(time);
  }

  /** Parses a timestamp from an object name. Returns null if the text is not a timestamp. */
  public static @Nullable Instant parseTime(String text) {
    try {
      return IN_NAMES.parse(text, Instant::from);
    } catch (DateTimeParseException e) {
      return null;
    }
  }

  /**
   * Returns whether this point is later than another. Generations of the same writer overlap, so
   * their points are compared by revision.
   */
  boolean follows(RestorePoint other) {
    if (generation.writer() == other.generation.writer() && revision != other.revision) {
      return revision > other.revision;
    }
    return generation.number() == other.generation.number()
        ? number > other.number
        : generation.number() > other.generation.number();
  }

  /** Returns the name of this point's object in the bucket. */
  public String name() {
    String own =
        number == 0
            ? SNAPSHOT
            : String.format(Locale.ROOT, "%08d-%s-%s", number, revision, formatTime(time));
    return generation.name() + "/" + own;
  }

  /** Returns the timestamp in the format that {@code --at} accepts. */
  public String timeText() {
    return IN_TEXT.format(time);
  }

  @Override
  public String toString() {
    return timeText() + " (revision " + revision + ")";
  }
}
