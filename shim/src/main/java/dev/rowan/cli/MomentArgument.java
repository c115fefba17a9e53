package dev.rowan.cli;

import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.GoDuration;
import dev.rowan.server.config.UsageException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads a moment of the past from an argument: a time, a duration ago, or a revision. */
final class MomentArgument {
  private static final Pattern REVISION = Pattern.compile("[1-9][0-9]{0,17}");

  /** How far in the future a time may be: it may come from a server whose clock is ahead. */
  private static final Duration CLOCKS_DIFFER_MAX = Duration.ofMinutes(10);

  private MomentArgument() {}

  static Moment parse(FlagValue value) throws UsageException {
    String text = value.text();
    if (REVISION.matcher(text).matches()) {
      return Moment.newBuilder().setRevision(Long.parseLong(text)).build();
    }
    Instant time = time(text);
    if (time == null) {
      throw value.error(
          ": \""
              + text
              + "\" is not a time like 2026-12-18T03:10:00Z, a duration like 2h, or a revision");
    }
    if (time.isAfter(Instant.now().plus(CLOCKS_DIFFER_MAX))) {
      throw value.error(": " + text + " is in the future");
    }
    return Moment.newBuilder().setTimeMs(time.toEpochMilli()).build();
  }

  private static @Nullable Instant time(String text) {
    try {
      Duration ago = GoDuration.parseWithDays(text);
      return ago.isPositive() ? Instant.now().minus(ago) : null;
    } catch (IllegalArgumentException e) {
      // It may be a time.
    }
    try {
      return OffsetDateTime.parse(text).toInstant();
    } catch (DateTimeParseException e) {
      return null;
    }
  }
}
