package dev.rowan.server.config;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Suggests the intended word for a misspelled one. */
public final class Spelling {
  private Spelling() {}

  /**
   * Returns the known word with the smallest edit distance, or null if that distance exceeds {@code
   * mistakesMax}. In a tie, the first word wins.
   */
  public static @Nullable String closest(String typed, List<String> known, int mistakesMax) {
    return known.stream()
        .filter(word -> Math.abs(word.length() - typed.length()) <= mistakesMax)
        .filter(word -> editDistance(word, typed) <= mistakesMax)
        .min(Comparator.comparingInt(word -> editDistance(word, typed)))
        .orElse(null);
  }

  /** Returns the Levenshtein distance between two strings. */
  private static int editDistance(String from, String to) {
    int[] above = new int[to.length() + 1];
    for (int column = 0; column < above.length; column++) {
      above[column] = column;
    }
    for (int row = 1; row <= from.length(); row++) {
      int[] here = new int[above.length];
      here[0] = row;
      for (int column = 1; column < here.length; column++) {
        int replaced = from.charAt(row - 1) == to.charAt(column - 1) ? 0 : 1;
        int changed = Math.min(above[column], here[column - 1]) + 1;
        here[column] = Math.min(changed, above[column - 1] + replaced);
      }
      above = here;
    }
    return above[to.length()];
  }
}
