package dev.rowan.features.history.inspect;

import dev.rowan.features.history.kubernetes.ControlCharacters;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Escapes stored text for display in terminals and comments. Otherwise a terminal would interpret
 * control characters, and a line break would terminate a comment.
 */
public final class VisibleText {
  /** Matches characters that control a terminal, break a line, or change the text direction. */
  private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  private VisibleText() {}

  /** Returns the text on a single line, with invisible characters escaped. */
  public static String of(String text) {
    return INVISIBLE
        .matcher(text)
        .replaceAll(found -> Matcher.quoteReplacement(escape(found.group().codePointAt(0))));
  }

  /** Escapes all control characters except newlines and tabs. */
  static String lines(String text) {
    return ControlCharacters.replace(
        text, c -> c == '\n' || c == '\t' ? Character.toString(c) : escape(c));
  }

  /**
   * Like {@link #lines}, but also preserves CR LF line endings. Unlike a lone CR, they can't
   * overwrite text on a terminal.
   */
  static String file(String text) {
    return Stream.of(text.split("\r\n", -1))
        .map(VisibleText::lines)
        .collect(Collectors.joining("\r\n"));
  }

  private static String escape(int character) {
    return switch (character) {
      case '\n' -> "\\n";
      case '\t' -> "\\t";
      default -> "\\u{" + Integer.toHexString(character) + "}";
    };
  }

  /** Formats strings as a list to append to a message, each on its own indented line. */
  static String list(List<String> texts) {
    return texts.stream().map(text -> "\n    " + of(text)).collect(Collectors.joining());
  }
}
