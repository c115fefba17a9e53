package dev.rowan.server.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A command line, split by the rules of Go's flag package, so that etcd's command lines work
 * (CFG-1): {@code --name} or {@code -name}; the value after = or a space; a switch alone or with
 * {@code =true}. If a flag is repeated, its last value counts, except that the lists of {@code
 * --quota-limits} are joined.
 *
 * @param flags by name without dashes
 * @param others the other arguments, such as paths
 */
public record Arguments(Map<String, FlagValue> flags, List<String> others) {

  /** The flags of a command. */
  public interface Known {
    /**
     * The type of a flag's value.
     *
     * @param argument the whole argument, such as {@code --name=value}
     * @throws UsageException if the command has no such flag
     */
    FlagType type(String name, String argument) throws UsageException;
  }

  /** Reads flags. Rejects other arguments. */
  public static Map<String, FlagValue> flags(List<String> args, Known known) throws UsageException {
    return read(args, known, true).flags;
  }

  /** Reads flags and other arguments in any order. */
  public static Arguments read(List<String> args, Known known) throws UsageException {
    return read(args, known, false);
  }

  private static Arguments read(List<String> args, Known known, boolean flagsOnly)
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

  private void flag(String argument, Iterator<String> rest, Known known) throws UsageException {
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

  /** The path that a flag names; null if the flag isn't set. */
  public @Nullable Path path(String name) throws UsageException {
    FlagValue value = flags.get(name);
    return value == null ? null : FlagValue.path(value.label(), value.text());
  }

  public boolean isOn(String name) throws UsageException {
    return flags.containsKey(name) && flags.get(name).bool();
  }
}
