package dev.rowan.cli;

import dev.rowan.base.etcd.Version;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.Options;
import dev.rowan.server.config.UsageException;
import java.util.List;
import java.util.Map;

/** Parses the command line: a command with its arguments, or the server's flags. */
public final class CommandLine {
  private static final String ETCD = "etcd";

  private CommandLine() {}

  /**
   * Parses the command line.
   *
   * @param terminal whether standard error is a terminal, which sets the default log format
   */
  public static Invocation parse(List<String> args, Map<String, String> env, boolean terminal)
      throws UsageException {
    List<String> rest = args.isEmpty() ? args : args.subList(1, args.size());
    return switch (command(args)) {
      case RestoreOptions.COMMAND -> RestoreOptions.parse(rest, env);
      case TransferOptions.COPY -> TransferOptions.copy(rest, env);
      case TransferOptions.IMPORT -> TransferOptions.importing(rest, env);
      case TransferOptions.EXPORT -> TransferOptions.export(rest, env);
      case InspectOptions.HISTORY -> InspectOptions.history(rest, env);
      case InspectOptions.SHOW -> InspectOptions.show(rest, env);
      case InspectOptions.DELETED -> InspectOptions.deleted(rest, env);
      case KineOptions.COMMAND -> KineOptions.parse(rest, env, terminal);
      case ETCD -> server(rest, env, terminal);
      default -> server(args, env, terminal);
    };
  }

  private static Invocation server(List<String> args, Map<String, String> env, boolean terminal)
      throws UsageException {
    Flags flags = Flags.read(Flags.arguments(args), env);
    Invocation server = server(flags, Map.of(), terminal);
    if (server instanceof Invocation.Serve) {
      KineOptions.refuse(flags, env);
    }
    return server;
  }

  /**
   * @param connection options that are added to the database's URL if it doesn't have them
   */
  static Invocation server(Flags flags, Map<String, String> connection, boolean terminal)
      throws UsageException {
    if (flags.get(Flag.HELP).bool()) {
      return new Invocation.Print(Help.text());
    }
    if (flags.get(Flag.VERSION).bool()) {
      return new Invocation.Print(Version.text());
    }
    return new Invocation.Serve(Options.server(flags, connection, terminal), flags.notes());
  }

  /**
   * The command, or an empty text for the server. The images of etcd and kine are started with the
   * program's path too, such as {@code /usr/local/bin/etcd --name a}.
   */
  private static String command(List<String> args) {
    String first = args.isEmpty() ? "" : args.getFirst();
    if (first.matches("(/.*/)?(etcd|kine)")) {
      return first.substring(first.lastIndexOf('/') + 1);
    }
    return switch (first) {
      case RestoreOptions.COMMAND,
          TransferOptions.COPY,
          TransferOptions.IMPORT,
          TransferOptions.EXPORT,
          InspectOptions.HISTORY,
          InspectOptions.SHOW,
          InspectOptions.DELETED ->
          first;
      default -> "";
    };
  }

  /** The command line that prints help for these arguments. */
  public static String helpCommand(List<String> args) {
    String command = command(args);
    return command.isEmpty() || command.equals(ETCD)
        ? "rowan --help"
        : "rowan " + command + " --help";
  }
}
