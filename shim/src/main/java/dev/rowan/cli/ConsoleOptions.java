package dev.rowan.cli;

import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.UsageException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The command line of {@code rowan console}. */
final class ConsoleOptions {
  private static final String COMMAND = "console";
  private static final String PORT = "port";
  private static final int PORT_MAX = 65_535;

  private static final String HELP =
      """
      Usage: rowan console [flags]
      Serves the console of a running server on 127.0.0.1, until you stop it. The address that it prints
      opens once, in one browser. The console only reads, and the browser needs no certificate.
        --port <number>
            The local port, for example for ssh -L. Default: a free one.
      """
          + RemoteOptions.HELP;

  private ConsoleOptions() {}

  static Invocation parse(List<String> args, Map<String, String> env) throws UsageException {
    Set<String> valued = new HashSet<>(RemoteOptions.FLAGS);
    valued.add(PORT);
    Arguments given = Arguments.read(args, new CommandFlags(COMMAND, Set.of(), valued, Set.of()));
    CommandFlags.rejectMore(COMMAND, given, 0);
    if (given.isOn(CommandFlags.HELP)) {
      return new Invocation.Print(HELP);
    }
    FlagValue port = given.flags().get(PORT);
    if (port != null
        && !(port.text().matches("[0-9]{1,5}") && Integer.parseInt(port.text()) <= PORT_MAX)) {
      throw port.error(
          ": " + UsageException.quoted(port.text()) + " is not a number up to " + PORT_MAX);
    }
    return new Invocation.ServeConsole(
        RemoteOptions.servers(given, env), port == null ? 0 : Integer.parseInt(port.text()));
  }
}
