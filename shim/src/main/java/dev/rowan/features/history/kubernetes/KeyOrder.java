package dev.rowan.features.history.kubernetes;

import java.util.Comparator;

/**
 * The order in which kubectl prints keys. Letters sort after other characters, and embedded numbers
 * sort by value, as in a2, a10, aa.
 */
enum KeyOrder implements Comparator<String> {
  INSTANCE;

  /**
   * The maximum number of digits that are compared by value. Without a limit, a single key with a
   * million digits would slow down every comparison.
   */
  private static final int DIGITS_MAX = 32;

  @Override
  public int compare(String a, String b) {
    for (int i = 0; i < a.length() && i < b.length(); i++) {
      if (a.charAt(i) != b.charAt(i)) {
        return compareAt(a, b, i);
      }
    }
    return Integer.compare(a.length(), b.length());
  }

  /** Compares two strings whose first difference is at the given index. */
  private static int compareAt(String a, String b, int at) {
    boolean letterA = Character.isLetter(a.charAt(at));
    boolean letterB = Character.isLetter(b.charAt(at));
    if (letterA || letterB) {
      return letterA && letterB ? Integer.compare(a.charAt(at), b.charAt(at)) : letterA ? 1 : -1;
    }
    long before = (a.charAt(at) == '0' || b.charAt(at) == '0') && isInsideNumber(a, at) ? 1 : 0;
    int endA = endOfNumber(a, at);
    int endB = endOfNumber(b, at);
    int byValue = Long.compare(number(a, at, endA, before), number(b, at, endB, before));
    if (byValue != 0) {
      return byValue;
    }
    return endA != endB ? Integer.compare(endA, endB) : Integer.compare(a.charAt(at), b.charAt(at));
  }

  /** Returns whether the digits directly before the given index include a non-zero digit. */
  private static boolean isInsideNumber(String text, int at) {
    for (int i = at - 1; i >= 0 && Character.isDigit(text.charAt(i)); i--) {
      if (text.charAt(i) != '0') {
        return true;
      }
    }
    return false;
  }

  private static int endOfNumber(String text, int from) {
    int end = from;
    while (end < Math.min(text.length(), from + DIGITS_MAX)
        && Character.isDigit(text.charAt(end))) {
      end++;
    }
    return end;
  }

  private static long number(String text, int from, int to, long before) {
    long number = before;
    for (int i = from; i < to; i++) {
      number = number * 10 + (text.charAt(i) - '0');
    }
    return number;
  }
}
