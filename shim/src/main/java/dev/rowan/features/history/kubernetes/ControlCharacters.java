package dev.rowan.features.history.kubernetes;

import java.util.function.IntFunction;

/** Detects characters that control a terminal, break a line, or change the direction of text. */
public final class ControlCharacters {
  private ControlCharacters() {}

  /**
   * Returns whether the character is a C0 or C1 control, DEL, a line or paragraph separator, or in
   * Unicode's Bidi_Control set.
   */
  static boolean contains(int c) {
    return Character.isISOControl(c)
        || c == 0x061C
        || c == 0x200E
        || c == 0x200F
        || (c >= 0x2028 && c <= 0x202E)
        || (c >= 0x2066 && c <= 0x2069);
  }

  /** Replaces each control character in a string. */
  public static String replace(String text, IntFunction<String> replacement) {
    StringBuilder replaced = new StringBuilder();
    int from = 0;
    for (int i = 0; i < text.length(); i++) {
      if (contains(text.charAt(i))) {
        replaced.append(text, from, i).append(replacement.apply(text.charAt(i)));
        from = i + 1;
      }
    }
    return from == 0 ? text : replaced.append(text, from, text.length()).toString();
  }
}
