package dev.rowan.backup.continuous;

import com.google.common.io.ByteSource;
import dev.rowan.backup.archive.Point;
import dev.rowan.backup.bucket.Bucket;
import dev.rowan.backup.bucket.BucketException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The record of drills, as empty objects in the archive. It outlives a restart, so a drill that
 * ends the process doesn't run again at each start. Immutable.
 *
 * @param marks oldest first
 */
record Drills(List<Mark> marks) {
  private static final String FOLDER = "drills/";
  private static final Pattern NAME =
      Pattern.compile("([0-9T.]+Z)-([0-9]+-[0-9a-f]{16})-(begun|passed)");

  private static final Duration PERIOD = Duration.ofDays(1);
  private static final Duration RETRY_AFTER = Duration.ofHours(1);

  /** A drill that has begun, or one that has passed. */
  record Mark(Instant time, String generation, boolean passed) {
    private String name() {
      return FOLDER + Point.formatTime(time) + "-" + generation + (passed ? "-passed" : "-begun");
    }

    void put(Bucket bucket) throws BucketException {
      bucket.put(name(), ByteSource.empty());
    }
  }

  static Drills read(Bucket bucket) throws BucketException {
    List<Mark> marks = new ArrayList<>();
    for (Bucket.Entry entry : bucket.list(FOLDER)) {
      Matcher parts = NAME.matcher(entry.name());
      Instant time = parts.matches() ? Point.parseTime(parts.group(1)) : null;
      if (time != null) {
        marks.add(new Mark(time, parts.group(2), parts.group(3).equals("passed")));
      }
    }
    marks.sort(Comparator.comparing(Mark::time).thenComparing(Mark::passed));
    return new Drills(marks);
  }

  @Nullable Mark lastPassed() {
    return marks.reversed().stream().filter(Mark::passed).findFirst().orElse(null);
  }

  /** The time until the next drill; zero if it is due. */
  Duration untilNext(Instant now) {
    Duration longest = Duration.ZERO;
    for (Mark mark : marks) {
      Duration left = Duration.between(now, mark.time.plus(mark.passed ? PERIOD : RETRY_AFTER));
      // A mark from a clock that was far ahead must not stop drills.
      if (left.compareTo(longest) > 0 && mark.time.isBefore(now.plus(RETRY_AFTER))) {
        longest = left;
      }
    }
    return longest;
  }

  /** Deletes all marks but the newest one and the newest that passed. */
  void deleteOld(Bucket bucket) throws BucketException {
    for (Mark mark : marks) {
      if (!mark.equals(marks.getLast()) && !mark.equals(lastPassed())) {
        bucket.delete(mark.name());
      }
    }
  }
}
