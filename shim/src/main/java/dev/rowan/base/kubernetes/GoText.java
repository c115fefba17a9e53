package dev.rowan.base.kubernetes;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonPrimitive;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats times, durations and numbers as Go does. */
public final class GoText {
  /** Go's zero time (the first second of year 1), in seconds since the Unix epoch. */
  private static final long ZERO_TIME_SECONDS = -62_135_596_800L;

  /** The smallest value that fits in Go's int64 or uint64. */
  private static final BigDecimal INTEGER_MIN = BigDecimal.valueOf(Long.MIN_VALUE);

  private static final BigDecimal INTEGER_MAX = new BigDecimal("18446744073709551615");
  private static final int INTEGER_DIGITS_MAX = 20;
  private static final int LONG_DIGITS = 18;

  private static final DateTimeFormatter MICROSECONDS =
      new DateTimeFormatterBuilder().appendInstant(6).toFormatter();

  private GoText() {}

  /** Returns whether a JSON number is an integer that is guaranteed to fit in a long. */
  static boolean isShortInteger(String json) {
    if (json.length() > LONG_DIGITS) {
      return false;
    }
    for (int i = json.startsWith("-") ? 1 : 0; i < json.length(); i++) {
      if (json.charAt(i) < '0' || json.charAt(i) > '9') {
        return false;
      }
    }
    return true;
  }

  /** Formats a protobuf timestamp. Field 1 contains the seconds since the Unix epoch. */
  static JsonElement time(long @Nullable [] fields) {
    return fields == null || fields[1] == ZERO_TIME_SECONDS
        ? JsonNull.INSTANCE
        : new JsonPrimitive(Instant.ofEpochSecond(fields[1]).toString());
  }

  /** Formats a timestamp like {@link #time}, but also reads the nanoseconds in field 2. */
  static JsonElement microTime(long @Nullable [] fields) {
    return fields == null || fields[1] == ZERO_TIME_SECONDS
        ? JsonNull.INSTANCE
        : new JsonPrimitive(MICROSECONDS.format(Instant.ofEpochSecond(fields[1], fields[2])));
  }

  /** Formats a protobuf duration, for example as 1h0m0.5s. Field 1 contains the nanoseconds. */
  static String duration(long @Nullable [] fields) {
    if (fields == null || fields[1] == 0) {
      return "0s";
    }
    BigDecimal nanos = BigDecimal.valueOf(fields[1]).abs();
    String sign = fields[1] < 0 ? "-" : "";
    if (nanos.precision() <= 3) {
      return sign + nanos + "ns";
    }
    if (nanos.precision() <= 9) {
      boolean micros = nanos.precision() <= 6;
      return sign + plain(nanos.movePointLeft(micros ? 3 : 6)) + (micros ? "µs" : "ms");
    }
    BigDecimal[] minutes = nanos.movePointLeft(9).divideAndRemainder(BigDecimal.valueOf(60));
    long hours = minutes[0].longValue() / 60;
    return sign
        + (hours > 0 ? hours + "h" : "")
        + (minutes[0].signum() > 0 ? minutes[0].longValue() % 60 + "m" : "")
        + plain(minutes[1])
        + "s";
  }

  private static String plain(BigDecimal number) {
    return number.stripTrailingZeros().toPlainString();
  }

  /**
   * Formats a JSON number for YAML. Integers are written out in full, and other numbers in a form
   * such as 1.5 or 1.5e+06.
   */
  public static String number(String json) {
    if (isShortInteger(json)) {
      return Long.toString(Long.parseLong(json));
    }
    double value = Double.parseDouble(json);
    if (value == 0 || Double.isInfinite(value)) {
      return value == 0 ? "0" : json;
    }
    BigDecimal exact = new BigDecimal(json).stripTrailingZeros();
    boolean integer = exact.scale() <= 0 && exact.precision() - exact.scale() <= INTEGER_DIGITS_MAX;
    if (integer && exact.compareTo(INTEGER_MIN) >= 0 && exact.compareTo(INTEGER_MAX) <= 0) {
      return exact.toPlainString();
    }
    BigDecimal shortest = new BigDecimal(Double.toString(value)).stripTrailingZeros();
    int exponent = shortest.precision() - shortest.scale() - 1;
    if (exponent >= -4 && exponent < 6) {
      return shortest.toPlainString();
    }
    String digits = shortest.unscaledValue().abs().toString();
    return (value < 0 ? "-" : "")
        + digits.charAt(0)
        + (digits.length() > 1 ? "." + digits.substring(1) : "")
        + String.format(Locale.ROOT, "e%+03d", exponent);
  }
}
