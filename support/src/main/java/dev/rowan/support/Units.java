package dev.rowan.support;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Formats sizes and durations in a human-readable form. */
public final class Units {
  private static final List<String> SIZES = List.of("B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB");

  private Units() {}

  /** Formats a size, such as "512 B" or "1.5 GiB". */
  public static String size(long bytes) {
    int unit = bytes <= 0 ? 0 : (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes)) / 10;
    String number = String.format(Locale.ROOT, "%.1f", bytes / Math.pow(1024, unit));
    return number.replace(".0", "") + " " + SIZES.get(unit);
  }

  /**
   * Formats a duration in the largest unit that gives a value of at least 2, such as "90 seconds"
   * or "3 days".
   */
  public static String time(Duration time) {
    if (time.toDays() >= 2) {
      return count(time.toDays(), "day");
    }
    if (time.toHours() >= 2) {
      return count(time.toHours(), "hour");
    }
    return time.toMinutes() >= 2
        ? count(time.toMinutes(), "minute")
        : count(time.toSeconds(), "second");
  }

  /** Formats a number with its noun, such as "1 key" or "12,000 keys". */
  public static String count(long number, String noun) {
    return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
  }
}
