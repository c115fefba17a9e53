package dev.rowan.backup.archive;

import dev.rowan.backup.bucket.Bucket;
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
 * A state of the store that the archive holds: a generation's snapshot, or the end of a segment.
 *
 * @param number of the segment, from 1; 0 for the snapshot
 * @param time the state has no later write
 * @param bytes the size of its object
 */
public record Point(Generation generation, int number, long revision, Instant time, long bytes) {
  /** Clocks that differ by more have jumped. */
  public static final Duration SKEW_MAX = Duration.ofMinutes(1);

  static final String SNAPSHOT = "snapshot";

  private static final Pattern SEGMENT =
      Pattern.compile("([0-9]{8})-([0-9]{1,18})-([0-9]{8}T[0-9]{6}\\.[0-9]{3}Z)");
  private static final DateTimeFormatter IN_NAMES =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final DateTimeFormatter IN_TEXT =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** Reads the name of a segment; null for any other name. */
  static @Nullable Point ofSegment(Generation generation, Bucket.Entry entry) {
    Matcher parts = SEGMENT.matcher(entry.name());
    Instant time = parts.matches() ? parseTime(parts.group(3)) : null;
    if (time == null) {
      return null;
    }
    int number = Integer.parseInt(parts.group(1));
    return new Point(generation, number, Long.parseLong(parts.group(2)), time, entry.bytes());
  }

  /** Writes a time for the name of an object. */
  public static String formatTime(Instant time) {
    return IN_NAMES.format(time);
  }

  /** Reads a time in the name of an object; null if it is none. */
  public static @Nullable Instant parseTime(String text) {
    try {
      return IN_NAMES.parse(text, Instant::from);
    } catch (DateTimeParseException e) {
      return null;
    }
  }

  /** Whether this is a later state. A writer's generations overlap, so its revisions decide. */
  boolean follows(Point other) {
    if (generation.writer() == other.generation.writer() && revision != other.revision) {
      return revision > other.revision;
    }
    return generation.number() == other.generation.number()
        ? number > other.number
        : generation.number() > other.generation.number();
  }

  /** The name of its object. */
  public String name() {
    String own =
        number == 0
            ? SNAPSHOT
            : String.format(Locale.ROOT, "%08d-%d-%s", number, revision, formatTime(time));
    return generation.name() + "/" + own;
  }

  /** The time as {@code --at} takes it. */
  public String timeText() {
    return IN_TEXT.format(time);
  }

  @Override
  public String toString() {
    return timeText() + " (revision " + revision + ")";
  }
}
