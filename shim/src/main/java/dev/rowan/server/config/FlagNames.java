package dev.rowan.server.config;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Looks up the server's flags by name, and suggests the correct name for a misspelled flag. */
final class FlagNames {
  /**
   * A flag is suggested only if its edit distance from the input is at most the input's length
   * divided by this number.
   */
  private static final int LETTERS_PER_MISTAKE = 4;

  private static final Map<String, Flag> BY_KEY = new HashMap<>();

  static {
    for (Flag flag : Flag.values()) {
      BY_KEY.put(flag.key(), flag);
    }
  }

  private FlagNames() {}

  static @Nullable Flag find(String key) {
    return BY_KEY.get(key);
  }

  /**
   * Returns the flag that an environment variable or a configuration key sets, or null if there is
   * none. {@code --version} and {@code --help} exist only on the command line, because ETCD_VERSION
   * is often set to an etcd version number.
   */
  static @Nullable Flag findSettable(String key) {
    Flag flag = find(key);
    return flag == Flag.VERSION || flag == Flag.HELP ? null : flag;
  }

  /**
   * Returns the type of a command-line flag. Flags of older etcd versions are also recognized.
   *
   * @throws UsageException if there is no such flag; the message suggests a similar name
   */
  static FlagType type(String key) throws UsageException {
    Flag flag = find(FormerFlags.successor(key));
    if (flag != null) {
      return flag.type;
    }
    FlagType former = FormerFlags.type(key);
    if (former != null) {
      return former;
    }
    if (KineFlags.isKnown(key)) {
      throw new UsageException("--" + key + " is a flag of kine: run rowan kine --" + key);
    }
    Flag closestMatch = closestMatch(key);
    String question = closestMatch == null ? "" : "; did you mean " + closestMatch.dashed() + "?";
    throw new UsageException("unknown flag --" + key + question);
  }

  /**
   * Returns the supported flag whose name differs from the key by only a few letters, or null if
   * there is none.
   */
  static @Nullable Flag closestMatch(String key) {
    List<String> served =
        Stream.of(Flag.values()).filter(Flag::isSupported).map(Flag::key).toList();
    String closestKey = Spelling.closest(key, served, key.length() / LETTERS_PER_MISTAKE);
    return closestKey == null ? null : find(closestKey);
  }
}
