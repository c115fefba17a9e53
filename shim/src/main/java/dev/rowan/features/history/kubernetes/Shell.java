package dev.rowan.features.history.kubernetes;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Formats commands for a user to paste into a shell. Arguments are quoted as needed, because they
 * may come from the store.
 */
public final class Shell {
  private static final Pattern PLAIN = Pattern.compile("[\\w./:=,@-]+");

  private Shell() {}

  public static String line(String... words) {
    return line(List.of(words));
  }

  public static String line(List<String> words) {
    return words.stream().map(Shell::quoted).collect(Collectors.joining(" "));
  }

  private static String quoted(String word) {
    return PLAIN.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
