package dev.rowan.features.history.kubernetes;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The style in which a string is written in YAML. A string is quoted wherever kubectl would quote
 * it. It is also quoted if it merely looks like a number or a timestamp, such as 12e5678, because
 * some parsers would convert it.
 */
enum ScalarStyle {
  PLAIN,
  SINGLE_QUOTED,
  DOUBLE_QUOTED,
  LITERAL;

  /** YAML 1.1 parsers don't read these words as strings. */
  private static final Set<String> WORDS =
      Set.of(
          "", "~", "<<", "null", "Null", "NULL", "y", "Y", "yes", "Yes", "YES", "n", "N", "no",
          "No", "NO", "on", "On", "ON", "off", "Off", "OFF", "true", "True", "TRUE", "false",
          "False", "FALSE", ".nan", ".NaN", ".NAN", ".inf", ".Inf", ".INF", "+.inf", "+.Inf",
          "+.INF", "-.inf", "-.Inf", "-.INF");

  /**
   * Matches numbers, including octal, binary and base-60 ones. The caller removes underscores
   * first.
   */
  private static final Pattern NUMBER =
      Pattern.compile(
          "[-+]?(?:(?:\\.[0-9]+|[0-9]+(?:\\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?"
              + "|0[xX][0-9a-fA-F]+|0[oO][-+]?[0-7]+|0[bB][-+]?[01]+"
              + "|[0-9]{1,9}(?::[0-5]?[0-9]){1,9}(?:\\.[0-9]*)?)");

  private static final Pattern TIME =
      Pattern.compile(
          "[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}" + "(?:(?:[Tt]| +)[0-9]{1,2}:[0-9]{1,2}:[0-9]{1,2}.*)?");

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private static final String LEADING_INDICATORS = "#,[]{}&*!|>'\"%@`";

  static ScalarStyle of(String text) {
    if (text.contains("\n")) {
      return text.codePoints().allMatch(c -> c == '\n' || c == '\t' || isPrintable(c))
          ? LITERAL
          : DOUBLE_QUOTED;
    }
    if (!text.codePoints().allMatch(ScalarStyle::isPrintable) || parsesAsNonString(text)) {
      return DOUBLE_QUOTED;
    }
    return hasIndicators(text) ? SINGLE_QUOTED : PLAIN;
  }

  /**
   * Returns whether the character is printable: YAML allows it within a line, and terminals don't
   * interpret it. Tabs don't count as printable.
   */
  static boolean isPrintable(int c) {
    return (c >= 0x20 && c <= 0x7E)
        || (c >= 0xA0 && c <= 0xD7FF && !ControlCharacters.contains(c))
        || (c >= 0xE000 && c <= 0xFFFD && c != 0xFEFF)
        || c >= 0x10000;
  }

  static String escape(int c) {
    return switch (c) {
      case 0 -> "\\0";
      case 7 -> "\\a";
      case '\b' -> "\\b";
      case '\t' -> "\\t";
      case '\n' -> "\\n";
      case 0x0B -> "\\v";
      case '\f' -> "\\f";
      case '\r' -> "\\r";
      case 0x1B -> "\\e";
      case '"' -> "\\\"";
      case '\\' -> "\\\\";
      default -> c <= 0xFF ? "\\x" + HEX.toHexDigits(c, 2) : "\\u" + HEX.toHexDigits(c, 4);
    };
  }

  static int bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  /**
   * Returns whether the string contains YAML indicator characters that would change its meaning if
   * it were unquoted.
   */
  private static boolean hasIndicators(String text) {
    char first = text.charAt(0);
    boolean firstAlone = text.length() == 1 || text.charAt(1) == ' ';
    return text.startsWith(" ")
        || text.endsWith(" ")
        || text.startsWith("---")
        || text.startsWith("...")
        || LEADING_INDICATORS.indexOf(first) >= 0
        || (firstAlone && (first == '?' || first == ':' || first == '-'))
        || text.endsWith(":")
        || text.contains(": ")
        || text.contains(" #");
  }

  /**
   * Returns whether the string would be parsed as a number, a timestamp, a boolean or null if it
   * were unquoted.
   */
  private static boolean parsesAsNonString(String text) {
    if (WORDS.contains(text)) {
      return true;
    }
    char first = text.charAt(0);
    if ((first < '0' || first > '9') && "+-._".indexOf(first) < 0) {
      return false;
    }
    return NUMBER.matcher(text.replace("_", "")).matches() || TIME.matcher(text).matches();
  }
}
