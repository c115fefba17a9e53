package dev.rowan.server.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A command line, parsed by the rules of Go's flag package so that etcd's command lines work
 * (CFG-1). A flag is written as {@code --name} or {@code -name}, and its value follows = or a
 * space. A boolean flag stands alone or has a value such as {@code =true}. If a flag is repeated,
 * the last value wins, except that the lists of {@code --quota-limits} are concatenated.
 *
 * @param flags the flags, keyed by name without leading dashes
 * @param others the positional arguments, such as paths
 */
public record Arguments(Map<String, FlagValue> flags, List<String> others) {

  /** The flags that a command accepts. */
  public interface KnownFlags {
    /**
     * Returns the type of a flag's value.
     *
     * @param argument the whole argument, such as {@code --name=value}
     * @throws UsageException if the command has no such flag
     */
    FlagType type(String name, String argument) throws UsageException;
  }

  /** Parses a command line that consists only of flags, and rejects positional arguments. */
  public static Map<String, FlagValue> flags(List<String> args, KnownFlags known)
      throws UsageException {
    return read(args, known, true).flags;
  }

  /** Parses flags and positional arguments, which may appear in any order. */
  public static Arguments read(List<String> args, KnownFlags known) throws UsageException {
    return read(args, known, false);
  }

  private static Arguments read(List<String> args, KnownFlags known, boolean flagsOnly)
      throws UsageException {
    Arguments read = new Arguments(new LinkedHashMap<>(), new ArrayList<>());
    Iterator<String> rest = args.iterator();
    while (rest.hasNext()) {
      String argument = rest.next();
      boolean flag = argument.startsWith("-") && !argument.equals("-");
      if (flagsOnly && (!flag || argument.equals("--"))) {
        throw new UsageException(UsageException.quoted(argument) + " is not a flag");
      }
      if (flag) {
        read.flag(argument, rest, known);
      } else {
        read.others.add(argument);
      }
    }
    return read;
  }

  private void flag(String argument, Iterator<String> rest, KnownFlags known)
      throws UsageException {
    String[] parts = argument.replaceFirst("^--?", "").split("=", 2);
    String name = parts[0].equals("h") ? "help" : parts[0];
    FlagType type = known.type(name, argument);
    String text;
    if (parts.length == 2) {
      text = parts[1];
    } else if (type == FlagType.BOOL) {
      text = "true";
    } else if (rest.hasNext()) {
      text = rest.next();
    } else {
      String expected = type.expected.isEmpty() ? "" : ": " + type.expected;
      throw new UsageException("--" + name + " needs a value" + expected);
    }
    FlagValue earlier = flags.get(name);
    if (earlier != null && name.equals(Flag.QUOTA_LIMITS.key())) {
      text = earlier.text() + "," + text;
    }
    flags.put(name, new FlagValue(type, text, "--" + name));
  }

  /** Returns a flag's value as a path, or null if the flag isn't set. */
  public @Nullable Path path(String name) throws UsageException {
    FlagValue value = flags.get(name);
    return value == null ? null : FlagValue.path(value.label(), value.text());
  }

  public boolean isOn(String name) throws UsageException {
    return flags.containsKey(name) && flags.get(name).bool();
  }
}
