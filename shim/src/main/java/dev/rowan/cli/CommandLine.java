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
    String first = firstWord(args);
    Subcommand command = Subcommand.named(first);
    if (command != null) {
      return command.parser.parse(rest, env, terminal);
    }
    return server(first.equals(ETCD) ? rest : args, env, terminal);
  }

  private static Invocation server(List<String> args, Map<String, String> env, boolean terminal)
      throws UsageException {
    Flags flags = Flags.read(Flags.arguments(args), env);
    Invocation server = server(flags, Map.of(), terminal);
    if (server instanceof Invocation.Serve) {
      KineOptions.reject(flags, env);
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
   * The first argument, which may name a command. The images of etcd and kine are started with the
   * program's path too, such as {@code /usr/local/bin/etcd --name a}.
   */
  private static String firstWord(List<String> args) {
    String first = args.isEmpty() ? "" : args.getFirst();
    return first.matches("/.*/(etcd|kine)") ? first.substring(first.lastIndexOf('/') + 1) : first;
  }

  /** The command line that prints help for these arguments. */
  public static String helpCommand(List<String> args) {
    Subcommand command = Subcommand.named(firstWord(args));
    return command == null ? "rowan --help" : "rowan " + command + " --help";
  }
}
