package dev.rowan.server.config;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds the word that somebody has mistyped. */
public final class Spelling {
  private Spelling() {}

  /** The first of the known words with the fewest other letters; null if all have too many. */
  public static @Nullable String closest(String typed, List<String> known, int mistakesMax) {
    return known.stream()
        .filter(word -> Math.abs(word.length() - typed.length()) <= mistakesMax)
        .filter(word -> lettersOff(word, typed) <= mistakesMax)
        .min(Comparator.comparingInt(word -> lettersOff(word, typed)))
        .orElse(null);
  }

  /** Levenshtein distance. */
  private static int lettersOff(String from, String to) {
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
