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
 * The value of a flag, with one parsing method for each type. Error messages include the flag's
 * name and the expected format.
 *
 * @param label the flag's name as shown in errors and the log, including the variable or file that
 *     set it
 */
public record FlagValue(FlagType type, String text, String label) {
  /**
   * Matches a size such as 8GiB, or 1.5Gi as in Kubernetes. GB isn't accepted because it is
   * ambiguous.
   */
  private static final Pattern SIZE =
      Pattern.compile("([0-9]{1,18}(?:\\.[0-9]{1,9})?) ?([KMGT])iB?");

  /** Creates an exception whose message starts with the flag's name. */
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
      // An invalid number is rejected below, in the same way as one that is out of range.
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

  /** Parses the value like {@link #number}, but caps the result at the largest int. */
  int count() throws UsageException {
    return (int) Math.min(Integer.MAX_VALUE, number());
  }

  /** Parses the value as a non-negative duration. */
  public Duration duration() throws UsageException {
    try {
      Duration duration = GoDuration.parse(text);
      if (!duration.isNegative()) {
        return duration;
      }
    } catch (IllegalArgumentException e) {
      // An invalid duration is rejected below, in the same way as a negative one.
    }
    throw malformed();
  }

  /** Returns the value, which must be one of the keywords that the flag's type allows. */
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

  /**
   * Parses a list of name=size pairs. Each size must be positive. A name may contain "=", but must
   * not be repeated.
   */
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

  /** Splits the value at commas. An empty value yields an empty list. */
  List<String> list() {
    return isEmpty() ? List.of() : Stream.of(text.split(",", -1)).map(String::strip).toList();
  }

  /** Splits the value at commas, and drops empty elements. */
  List<String> names() {
    return list().stream().filter(name -> !name.isEmpty()).toList();
  }
}
