package dev.rowan.features.backup.continuous;

import com.google.common.io.ByteSource;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.archive.RestorePoint;
import dev.rowan.features.backup.bucket.Bucket;
import dev.rowan.features.backup.bucket.BucketException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The record of restore drills, which is stored as empty objects in the archive. It survives
 * restarts, so that a drill that crashes the process isn't repeated at every startup. A clock jump
 * can only make drills run earlier.
 *
 * @param marks the records of each drill's start and outcome, oldest first
 */
record Drills(List<Mark> marks, Instant now) {

  private static final String DIRECTORY = "drills/";
  private static final Pattern NAME =
      Pattern.compile(
          "([0-9T.]+Z)-([0-9]{1,18}-[0-9a-f]{16})-(begun|read|passed|damaged|unreadable)");

  static final Duration PERIOD = Duration.ofDays(1);
  private static final Duration RETRY_AFTER = Duration.ofHours(1);

  enum Kind {
    BEGUN,
    /** The generation was read after it was closed, and all its objects are intact. */
    READ,
    /** The generation was restored, and the result matched the store. */
    PASSED,
    DAMAGED,
    /**
     * The bucket failed to return an object. This doesn't prove that the generation is damaged, so
     * it will be read again.
     */
    UNREADABLE
  }

  /**
   * Records the start or an outcome of a drill. All records of the same drill have the same
   * timestamp.
   */
  record Mark(Instant time, String generation, Kind kind) {
    private String name() {
      return DIRECTORY
          + RestorePoint.formatTime(time)
          + "-"
          + generation
          + "-"
          + kind.name().toLowerCase(Locale.ROOT);
    }

    private boolean isDamage(Generation of) {
      return kind == Kind.DAMAGED && generation.equals(of.name());
    }

    void put(Bucket bucket) throws BucketException {
      bucket.put(name(), ByteSource.empty());
    }
  }

  static Drills read(Bucket bucket, Instant now) throws BucketException {
    List<Mark> marks = new ArrayList<>();
    for (Bucket.Entry entry : bucket.list(DIRECTORY)) {
      Matcher parts = NAME.matcher(entry.name());
      Instant time = parts.matches() ? RestorePoint.parseTime(parts.group(1)) : null;
      if (time != null) {
        marks.add(
            new Mark(time, parts.group(2), Kind.valueOf(parts.group(3).toUpperCase(Locale.ROOT))));
      }
    }
    marks.sort(
        Comparator.comparing(Mark::time).thenComparing(Mark::generation).thenComparing(Mark::kind));
    return new Drills(marks, now);
  }

  /**
   * Returns the latest drill record that matches the predicate, ignoring records with a timestamp
   * in the future.
   */
  private @Nullable Mark last(Predicate<Mark> wanted) {
    return marks.reversed().stream()
        .filter(mark -> !mark.time.isAfter(now.plus(RestorePoint.SKEW_MAX)) && wanted.test(mark))
        .findFirst()
        .orElse(null);
  }

  @Nullable Mark lastPassed() {
    return last(mark -> mark.kind == Kind.PASSED);
  }

  /**
   * Returns the record of the last drill if that drill failed or never finished, and null
   * otherwise.
   */
  @Nullable Mark failed() {
    Mark last = last(_ -> true);
    return last != null && (last.kind == Kind.BEGUN || last.kind == Kind.DAMAGED) ? last : null;
  }

  /**
   * Returns how much longer drills are suspended after a failure. The result is zero or negative if
   * they aren't suspended.
   */
  Duration pause() {
    Mark failed = failed();
    return failed == null ? Duration.ZERO : Duration.between(now, failed.time.plus(RETRY_AFTER));
  }

  /** Returns the time since the last successful drill. */
  Duration sincePassed() {
    Mark passed = lastPassed();
    return passed == null ? PERIOD : Duration.between(passed.time, now);
  }

  /**
   * Returns the drill record of the newest closed generation that has been checked, or null if
   * there is none.
   */
  @Nullable Mark lastEnded() {
    return marks.stream()
        .filter(mark -> mark.kind != Kind.BEGUN && mark.kind != Kind.PASSED)
        .max(Comparator.comparingLong(mark -> Generation.number(mark.generation)))
        .orElse(null);
  }

  /** Returns the drill records of the generations that couldn't be read at the last attempt. */
  List<Mark> unreadable() {
    Map<String, Mark> outcomes = new LinkedHashMap<>();
    marks.stream()
        .filter(mark -> mark.kind != Kind.BEGUN)
        .forEach(mark -> outcomes.put(mark.generation, mark));
    return outcomes.values().stream().filter(mark -> mark.kind == Kind.UNREADABLE).toList();
  }

  /** Returns whether it is time to retry a generation that was unreadable. */
  boolean isDue(Mark unreadable) {
    return Duration.between(unreadable.time, now).abs().compareTo(RETRY_AFTER) >= 0;
  }

  boolean isDamaged(Generation generation) {
    return marks.stream().anyMatch(mark -> mark.isDamage(generation));
  }

  /** Deletes obsolete drill records. */
  void deleteOld(Bucket bucket, List<Generation> kept) throws BucketException {
    List<@Nullable Mark> needed = Arrays.asList(last(_ -> true), lastPassed(), lastEnded());
    List<Mark> unreadable = unreadable();
    for (Mark mark : marks) {
      boolean pending =
          unreadable.contains(mark)
              && kept.stream().anyMatch(each -> each.name().equals(mark.generation));
      if (!needed.contains(mark) && !pending && kept.stream().noneMatch(mark::isDamage)) {
        bucket.deleteUnlessLocked(mark.name());
      }
    }
  }
}
