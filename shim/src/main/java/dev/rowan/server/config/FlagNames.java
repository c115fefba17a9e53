package dev.rowan.server.config;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the server's flags by name, and suggests one for a mistyped name. */
final class FlagNames {
  /** A name is suggested if at most one letter in this many differs. */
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
   * The flag that a variable or a configuration file sets. {@code --version} and {@code --help}
   * exist only on the command line: ETCD_VERSION often has the version of an etcd.
   */
  static @Nullable Flag setting(String key) {
    Flag flag = find(key);
    return flag == Flag.VERSION || flag == Flag.HELP ? null : flag;
  }

  /**
   * The type of a flag on the command line. Former flags count too.
   *
   * @throws UsageException if there is none with this name; it suggests another name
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
    Flag meant = meant(key);
    String question = meant == null ? "" : "; did you mean " + meant.dashed() + "?";
    throw new UsageException("unknown flag --" + key + question);
  }

  /** The supported flag whose name differs in a few letters. */
  static @Nullable Flag meant(String key) {
    List<String> served = Stream.of(Flag.values()).filter(Flag::isServed).map(Flag::key).toList();
    String meant = Spelling.closest(key, served, key.length() / LETTERS_PER_MISTAKE);
    return meant == null ? null : find(meant);
  }
}
