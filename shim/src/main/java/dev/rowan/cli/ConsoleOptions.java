package dev.rowan.cli;

import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.UsageException;
import java.util.Map;

/** Parses the command line of {@code rowan console}. */
final class ConsoleOptions {
  private static final int PORT_MAX = 65_535;

  static final String HELP =
      """
      Usage: rowan console [flags]
      Serves the console of a running server on 127.0.0.1, until you stop it. The address that it prints
      can be opened once, in one browser. The console is read-only, and the browser needs no certificate.
      """;

  private ConsoleOptions() {}

  static Invocation parse(Arguments given, Map<String, String> env) throws UsageException {

    Subcommand.CONSOLE.rejectExtraArguments(given, 0);
    FlagValue port = CommandFlag.PORT.value(given);
    if (port != null
        && !(port.text().matches("[0-9]{1,5}") && Integer.parseInt(port.text()) <= PORT_MAX)) {
      throw port.error(
          ": " + UsageException.quoted(port.text()) + " is not a number between 0 and " + PORT_MAX);
    }
    return new Invocation.ServeConsole(
        RemoteOptions.servers(given, env), port == null ? 0 : Integer.parseInt(port.text()));
  }
}
