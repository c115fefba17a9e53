package dev.rowan.base.kubernetes;

import java.util.function.IntFunction;

/** Characters that a terminal obeys, that end a line, or that change the order of others. */
public final class ControlCharacters {
  private ControlCharacters() {}

  /** C0, DEL, C1, the line and paragraph separators, and Unicode's Bidi_Control. */
  static boolean contains(int c) {
    return Character.isISOControl(c)
        || c == 0x061C
        || c == 0x200E
        || c == 0x200F
        || (c >= 0x2028 && c <= 0x202E)
        || (c >= 0x2066 && c <= 0x2069);
  }

  /** Replaces each control character in a text. */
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
