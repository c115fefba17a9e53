package dev.rowan.cli.inspect;

import dev.rowan.base.kubernetes.ControlCharacters;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Escapes stored text for terminals and comments. A terminal would obey control characters, and a
 * line break would end a comment.
 */
final class VisibleText {
  /** Characters that control a terminal, end a line, or change the order of others. */
  private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  private VisibleText() {}

  /** The text on one line, with escapes for characters that can't be seen. */
  static String of(String text) {
    return INVISIBLE
        .matcher(text)
        .replaceAll(found -> Matcher.quoteReplacement(escape(found.group().codePointAt(0))));
  }

  /** The text with its lines and tabs, and with escapes for other control characters. */
  static String lines(String text) {
    return ControlCharacters.replace(
        text, c -> c == '\n' || c == '\t' ? Character.toString(c) : escape(c));
  }

  /** As {@link #lines}, but lines may end with CR LF, which overwrites nothing on a terminal. */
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

  /** Texts that follow a note, each on an indented line. */
  static String list(List<String> texts) {
    return texts.stream().map(text -> "\n    " + of(text)).collect(Collectors.joining());
  }
}
