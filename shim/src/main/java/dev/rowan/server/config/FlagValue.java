package dev.rowan.server.config;

import java.math.BigDecimal;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The value of a flag. Each method parses it as one type. Errors name the flag and the expected
 * form.
 *
 * @param label the flag's name for errors and the log, with the variable or file that set it
 */
public record FlagValue(FlagType type, String text, String label) {
  /** Such as 8GiB, or 1.5Gi as in Kubernetes. GB is ambiguous. */
  private static final Pattern SIZE =
      Pattern.compile("([0-9]{1,18}(?:\\.[0-9]{1,9})?) ?([KMGT])iB?");

  /** An error that begins with the flag's name. */
  public UsageException error(String rest) {
    return new UsageException(label + rest);
  }

  public UsageException malformed() {
    return error(": \"" + text + "\" is not " + type.expected);
  }

  boolean isEmpty() {
    return text.isEmpty();
  }

  public boolean bool() throws UsageException {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "t", "1" -> true;
      case "false", "f", "0" -> false;
      default -> throw malformed();
    };
  }

  public long number() throws UsageException {
    try {
      long number = type.isSize() ? size(text) : Long.parseLong(text);
      if (number >= type.min && number <= type.max) {
        return number;
      }
    } catch (NumberFormatException | ArithmeticException e) {
      // Rejected below, like a number out of range.
    }
    throw malformed();
  }

  private static long size(String text) {
    Matcher size = SIZE.matcher(text);
    return size.matches()
        ? new BigDecimal(size.group(1))
            .multiply(BigDecimal.valueOf(1024).pow(1 + "KMGT".indexOf(size.group(2))))
            .toBigInteger()
            .longValueExact()
        : Long.parseLong(text);
  }

  /** As {@link #number}, but at most the largest int. */
  int count() throws UsageException {
    return (int) Math.min(Integer.MAX_VALUE, number());
  }

  /** A duration of at least 0. */
  public Duration duration() throws UsageException {
    try {
      Duration duration =
          type == FlagType.DAYS ? GoDuration.parseWithDays(text) : GoDuration.parse(text);
      if (!duration.isNegative()) {
        return duration;
      }
    } catch (IllegalArgumentException e) {
      // Rejected below, like a negative duration.
    }
    throw malformed();
  }

  /** One of the words in the type's placeholder. */
  public String word() throws UsageException {
    if (!List.of(type.placeholder.split("\\|", -1)).contains(text)) {
      throw malformed();
    }
    return text;
  }

  public Path path() throws UsageException {
    if (isEmpty()) {
      throw malformed();
    }
    return path(label, text);
  }

  @Nullable Path pathOrNull() throws UsageException {
    return isEmpty() ? null : path();
  }

  public static Path path(String label, String text) throws UsageException {
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw new UsageException(label + ": \"" + text + "\" is not a path");
    }
  }

  /** A list of names, each with a size above 0. A name may contain "=", and occurs once. */
  Map<String, Long> sizes() throws UsageException {
    Map<String, Long> sizes = new LinkedHashMap<>();
    for (String part : names()) {
      int sign = part.lastIndexOf('=');
      String name = part.substring(0, Math.max(0, sign)).strip();
      try {
        long bytes = size(part.substring(sign + 1).strip());
        if (name.isEmpty() || bytes <= 0) {
          throw malformed();
        }
        if (sizes.put(name, bytes) != null) {
          throw error(" names " + name + " twice");
        }
      } catch (NumberFormatException | ArithmeticException e) {
        throw malformed();
      }
    }
    return sizes;
  }

  /** The parts between commas. An empty value has none. */
  List<String> list() {
    return isEmpty() ? List.of() : Stream.of(text.split(",", -1)).map(String::strip).toList();
  }

  /** The parts between commas, without empty ones. */
  List<String> names() {
    return list().stream().filter(name -> !name.isEmpty()).toList();
  }
}
