package dev.rowan.cli;

import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.FlagType;
import dev.rowan.server.config.UsageException;
import java.util.Set;

/**
 * The flags of a command such as {@code rowan restore}.
 *
 * @param store those of the server's flags that locate the store
 * @param valued names of the command's own flags that take a value
 * @param switches names of its own switches, except {@link #HELP}
 */
record CommandFlags(String command, Set<Flag> store, Set<String> valued, Set<String> switches)
    implements Arguments.Known {
  static final String HELP = "help";

  @Override
  public FlagType type(String name, String argument) throws UsageException {
    if (name.equals(HELP) || switches.contains(name)) {
      if (!argument.matches("(?s)[^=]*(=(true|1|t|false|0|f))?")) {
        throw new UsageException(argument + " is not true or false");
      }
      return FlagType.BOOL;
    }
    for (Flag flag : store) {
      if (flag.key().equals(name)) {
        return flag.type;
      }
    }
    if (valued.contains(name)) {
      return FlagType.ANY;
    }
    throw new UsageException(command + ": unknown flag --" + name);
  }

  /** Rejects further arguments that aren't flags. */
  static void rejectMore(String command, Arguments given, int most) throws UsageException {
    if (given.others().size() > most) {
      String first = UsageException.quoted(given.others().get(most));
      throw new UsageException(command + ": unexpected argument " + first);
    }
  }
}
