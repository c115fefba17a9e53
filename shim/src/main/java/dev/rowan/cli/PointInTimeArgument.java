package dev.rowan.cli;

import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.GoDuration;
import dev.rowan.server.config.UsageException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses an argument that specifies a point in the past: a timestamp, a duration before now, or a
 * revision.
 *
 * <pre>
 * 1234, 1,234                     a revision
 * 2h, 2h ago, 1w, 5 minutes ago   that long before now
 * 2026-12-18T03:10:00Z            exactly that instant
 * 2026-12-18 03:10:12 [UTC+1]     the console's format: the end of that second
 * 2026-12-18, yesterday           the start of that day in the local time zone
 * 03:10, yesterday 03:10          that time today or yesterday
 * </pre>
 */
final class PointInTimeArgument {
  private static final Pattern REVISION =
      Pattern.compile("[1-9][0-9]{0,17}|[1-9][0-9]{0,2}(,[0-9]{3}){1,5}");

  private static final Pattern WORDS =
      Pattern.compile(
          "([0-9]{1,4}|an?) ?(s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?|w|weeks?)");

  private static final Pattern CLOCK =
      Pattern.compile(
          "(?<day>[0-9]{4}-[0-9]{2}-[0-9]{2}|today|yesterday)?[ t]?"
              + "(?<time>[0-9]{1,2}:[0-9]{2}(?<seconds>:[0-9]{2}(?<fraction>\\.[0-9]{1,9})?)?)? ?"
              + "(?<zone>z|utc|(?:utc)?(?<sign>[-+−])(?<hours>[0-9]{1,2}):?(?<minutes>[0-9]{2})?)?");

  /** Matches the flags whose value is a point in time. */
  private static final Pattern FLAG = Pattern.compile("--?(at|since|until)(=.*)?");

  /**
   * How far in the future a timestamp may be. Some tolerance is needed because the timestamp may
   * come from a server whose clock is ahead.
   */
  private static final Duration CLOCK_SKEW_MAX = Duration.ofMinutes(10);

  private PointInTimeArgument() {}

  /** Joins the words of an unquoted time, as in {@code --since 2h ago}, into a single argument. */
  static List<String> joined(List<String> args) {
    List<String> joined = new ArrayList<>();
    for (int at = 0; at < args.size(); at++) {
      Matcher flag = FLAG.matcher(args.get(at));
      if (!flag.matches() || (flag.group(2) == null && at + 1 == args.size())) {
        joined.add(args.get(at));
        continue;
      }
      String first = flag.group(2) == null ? args.get(++at) : flag.group(2).substring(1);
      int more = Math.min(2, args.size() - at - 1);
      while (more > 0 && !isOneMoment(withNext(first, args, at, more))) {
        more--;
      }
      joined.add("--" + flag.group(1) + "=" + withNext(first, args, at, more));
      at += more;
    }
    return joined;
  }

  /**
   * Returns whether the words together specify a single point in time. For example, "5 m" doesn't,
   * because it is parsed as revision 5 followed by the key "m".
   */
  private static boolean isOneMoment(String words) {
    return !words.matches("[0-9]+ \\S+")
        && time(words, ZonedDateTime.now(ZoneId.systemDefault())) != null;
  }

  private static String withNext(String word, List<String> args, int at, int more) {
    return more == 0 ? word : word + " " + String.join(" ", args.subList(at + 1, at + 1 + more));
  }

  static Moment parse(FlagValue value) throws UsageException {
    return parse(value, ZonedDateTime.now(ZoneId.systemDefault()));
  }

  static Moment parse(FlagValue value, ZonedDateTime now) throws UsageException {
    String text = value.text().strip();
    if (REVISION.matcher(text).matches()) {
      return Moment.newBuilder().setRevision(Long.parseLong(text.replace(",", ""))).build();
    }
    Instant time = time(text, now);
    if (time == null) {
      throw value.error(
          ": \""
              + text
              + "\" is not a time like 2026-12-18T03:10:00Z or \"2026-12-18 03:10\", a duration like 2h, or a revision");
    }
    if (time.isAfter(now.toInstant().plus(CLOCK_SKEW_MAX))) {
      throw value.error(": " + text + " is in the future");
    }
    return Moment.newBuilder().setTimeMs(time.toEpochMilli()).build();
  }

  private static @Nullable Instant time(String text, ZonedDateTime now) {
    String words = text.toLowerCase(Locale.ROOT).replaceAll("\\s+", " ");
    if (words.equals("now")) {
      return now.toInstant();
    }
    Duration ago = duration(words.replaceFirst(" ?ago$", ""));
    if (ago != null) {
      return ago.isPositive() ? now.toInstant().minus(ago) : null;
    }
    try {
      return OffsetDateTime.parse(text).toInstant();
    } catch (DateTimeParseException e) {
      return parseWallClockTime(words, now);
    }
  }

  private static @Nullable Duration duration(String text) {
    Matcher words = WORDS.matcher(text);
    try {
      if (words.matches() && !text.matches("an?.")) {
        String number = words.group(1).startsWith("a") ? "1" : words.group(1);
        return GoDuration.parse(number + words.group(2).charAt(0));
      }
      return GoDuration.parse(text);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static @Nullable Instant parseWallClockTime(String text, ZonedDateTime now) {
    Matcher clock = CLOCK.matcher(text);
    if (!clock.matches()
        || (clock.group("time") == null
            && (clock.group("day") == null || clock.group("sign") != null))) {
      return null;
    }
    try {
      ZoneId zone = clock.group("zone") == null ? now.getZone() : offset(clock);
      LocalDate today = now.withZoneSameInstant(zone).toLocalDate();
      LocalDate day =
          switch (Objects.requireNonNullElse(clock.group("day"), "today")) {
            case "today" -> today;
            case "yesterday" -> today.minusDays(1);
            case String date -> LocalDate.parse(date);
          };
      String time = Objects.requireNonNullElse(clock.group("time"), "00:00");
      Instant start =
          day.atTime(LocalTime.parse(time.indexOf(':') == 1 ? "0" + time : time))
              .atZone(zone)
              .toInstant();
      // A time in whole seconds means the end of that second. The console truncates timestamps, so
      // a time copied from it would otherwise exclude the change that it belongs to.
      return clock.group("seconds") != null && clock.group("fraction") == null
          ? start.plusMillis(999)
          : start;
    } catch (DateTimeException e) {
      return null;
    }
  }

  private static ZoneOffset offset(Matcher clock) {
    int sign = "+".equals(clock.group("sign")) ? 1 : -1;
    return ZoneOffset.ofHoursMinutes(
        sign * Integer.parseInt(Objects.requireNonNullElse(clock.group("hours"), "0")),
        sign * Integer.parseInt(Objects.requireNonNullElse(clock.group("minutes"), "0")));
  }
}
