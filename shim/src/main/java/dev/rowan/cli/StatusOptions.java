package dev.rowan.cli;

import dev.rowan.cli.status.StatusCommand;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.UsageException;
import java.time.Duration;
import java.util.Map;

/** Parses the command line of {@code rowan status}. */
final class StatusOptions {
  static final String HELP =
      """
      Usage: rowan status [--cluster] [--output text|json] [flags]
      Shows the state of the servers in --endpoints, and each problem with its next step. The exit
      status is 0 if there is no problem, and 1 otherwise.
      """;

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private StatusOptions() {}

  static Invocation parse(Arguments given, Map<String, String> env) throws UsageException {
    Subcommand.STATUS.rejectExtraArguments(given, 0);
    FlagValue output = CommandFlag.OUTPUT.value(given);
    if (output != null && !output.text().matches("text|json")) {
      throw output.error(": " + UsageException.quoted(output.text()) + " is not text or json");
    }
    return new Invocation.ShowStatus(
        new StatusCommand.Request(
            RemoteOptions.servers(given, env),
            CommandFlag.CLUSTER.isOn(given),
            output != null && output.text().equals("json"),
            timeout(given)));
  }

  private static Duration timeout(Arguments given) throws UsageException {
    Duration timeout = CommandFlag.COMMAND_TIMEOUT.duration(given, TIMEOUT);
    if (!timeout.isPositive()) {
      throw new UsageException(CommandFlag.COMMAND_TIMEOUT + " must be positive");
    }
    return timeout;
  }
}
