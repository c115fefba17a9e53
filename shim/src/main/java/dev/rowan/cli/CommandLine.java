package dev.rowan.cli;

import dev.rowan.base.etcd.Version;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.Options;
import dev.rowan.server.config.Spelling;
import dev.rowan.server.config.UsageException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Parses the command line: a command with its arguments, or the server's flags. */
public final class CommandLine {
  private static final String ETCD = "etcd";
  private static final String HELP = "help";

  /**
   * The maximum edit distance at which a command is suggested. Swapping two letters counts as two
   * edits.
   */
  private static final int EDIT_DISTANCE_MAX = 2;

  private CommandLine() {}

  /**
   * Parses the command line.
   *
   * @param terminal whether standard error is a terminal, which determines the default log format
   */
  public static Invocation parse(List<String> args, Map<String, String> env, boolean terminal)
      throws UsageException {
    List<String> rest = args.isEmpty() ? args : args.subList(1, args.size());
    String first = firstWord(args);
    Subcommand command = Subcommand.named(first);
    if (command != null) {
      return command.parser.parse(rest, env, terminal);
    }
    if (first.equals(HELP)) {
      return help(rest, env);
    }
    if (first.equals(ETCD)) {
      // When run as etcd, the help lists all flags instead of the overview, because scripts search
      // etcd's help for specific flags.
      Invocation server = server(rest, env, terminal);
      return server instanceof Invocation.Print(String text) && text.equals(Help.overview())
          ? new Invocation.Print(Help.flags())
          : server;
    }
    if (first.matches("[a-z]+")) {
      throw unknownCommand(first);
    }
    return server(args, env, terminal);
  }

  private static Invocation help(List<String> topics, Map<String, String> env)
      throws UsageException {
    if (topics.isEmpty() || topics.getFirst().startsWith("-")) {
      return new Invocation.Print(Help.overview());
    }
    if (topics.getFirst().equals("flags")) {
      return new Invocation.Print(Help.flags());
    }
    Subcommand command = Subcommand.named(topics.getFirst());
    if (command == null) {
      throw unknownCommand(topics.getFirst());
    }
    return command.parser.parse(List.of("--help"), env, false);
  }

  private static UsageException unknownCommand(String word) {
    List<String> known = new ArrayList<>(List.of(HELP, "--version"));
    Stream.of(Subcommand.values()).forEach(command -> known.add(command.toString()));
    String meant = Spelling.closest(word, known, EDIT_DISTANCE_MAX);
    return new UsageException(
        "unknown command "
            + UsageException.quoted(word)
            + (meant == null ? "" : "; did you mean rowan " + meant + "?"));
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
   * @param connection options to add to the database URL, unless it already contains them
   */
  static Invocation server(Flags flags, Map<String, String> connection, boolean terminal)
      throws UsageException {
    if (flags.get(Flag.HELP).bool()) {
      return new Invocation.Print(Help.overview());
    }
    if (flags.get(Flag.VERSION).bool()) {
      return new Invocation.Print(Version.text());
    }
    return new Invocation.Serve(Options.server(flags, connection, terminal), flags.notes());
  }

  /**
   * Returns the first argument, which may be a command name. A path to etcd or kine is reduced to
   * its file name, because a container may be started with a command such as {@code
   * /usr/local/bin/etcd --name a}.
   */
  private static String firstWord(List<String> args) {
    String first = args.isEmpty() ? "" : args.getFirst();
    return first.matches("/.*/(etcd|kine)") ? first.substring(first.lastIndexOf('/') + 1) : first;
  }

  /** Returns a hint that tells the user which help command covers these arguments. */
  static String helpHint(List<String> args) {
    String first = firstWord(args);
    if (Subcommand.named(first) != null) {
      return "rowan " + first + " --help lists the flags";
    }
    return first.matches("[a-z]+") && !first.equals(ETCD)
        ? "rowan --help lists the commands"
        : "rowan help flags lists the flags";
  }
}
