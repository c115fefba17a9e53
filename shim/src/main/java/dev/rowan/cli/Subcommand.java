package dev.rowan.cli;

import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.FlagType;
import dev.rowan.server.config.UsageException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The subcommands of {@code rowan}, in the order in which the help lists them. */
enum Subcommand {
  STATUS(
      "",
      "Show the state of a running store, and its problems.",
      StatusOptions.HELP,
      StatusOptions::parse),
  HISTORY(
      "KEY", "Print the changes of a key.", InspectOptions.HISTORY_HELP, InspectOptions::history),
  SHOW(
      "KEY --at TIME",
      "Print a key as it was at a point in time.",
      InspectOptions.SHOW_HELP,
      InspectOptions::show),
  DELETED(
      "[PREFIX]",
      "List deleted keys, or print manifests to restore them.",
      InspectOptions.DELETED_HELP,
      InspectOptions::deleted),
  UNDELETE(
      "KEY",
      "Restore deleted keys with their original values.",
      UndeleteOptions.HELP,
      UndeleteOptions::parse),
  SYNC(
      "PREFIX",
      "Restore or move one cluster's keys in a running store.",
      SyncOptions.HELP,
      SyncOptions::parse),
  LIMIT(
      "[PREFIX SIZE]",
      "List, set or remove the size limits of prefixes.",
      LimitCommand.HELP,
      LimitCommand::parse),
  ERASE(
      "PREFIX",
      "Erase the past values of keys from the history.",
      EraseCommand.HELP,
      EraseCommand::parse),
  CONSOLE(
      "",
      "Show a running store and its history in a browser.",
      ConsoleOptions.HELP,
      ConsoleOptions::parse),
  BACKUP(
      "list|verify",
      "Show or check the archive of a continuous backup.",
      ArchiveOptions.HELP,
      ArchiveOptions::parse),
  RESTORE(
      "SNAPSHOT|URL",
      "Restore a snapshot or an archive into an empty store.",
      RestoreOptions.HELP,
      RestoreOptions::parse),
  BUMP(
      "[--by NUMBER]",
      "Raise the revision of a stopped store after a restore.",
      BumpCommand.HELP,
      BumpCommand::parse),
  IMPORT(
      "--from SOURCE",
      "Import from etcd or kine into an empty store.",
      TransferOptions.IMPORT_HELP,
      TransferOptions::importing),
  SWITCH(
      "[--check]",
      "Make a mirror take over from its source.",
      SwitchOptions.HELP,
      SwitchOptions::parse),
  EXPORT(
      "FILE",
      "Write a store to an etcd snapshot file.",
      TransferOptions.EXPORT_HELP,
      TransferOptions::export),
  COPY(
      "FROM TO",
      "Copy a store into another database.",
      TransferOptions.COPY_HELP,
      TransferOptions::copy),
  KINE("", "Serve with kine's flags.", KineOptions::parse),
  COMPLETION(
      "bash|zsh", "Print a script for shell completion.", Completion.HELP, Completion::parse);

  /** The synopsis of the arguments, as shown in the help. */
  final String usage;

  final String summary;

  // The enum is still immutable, because the parsers are stateless lambdas.
  @SuppressWarnings("ImmutableEnumChecker")
  final Parser parser;

  /** Parses the arguments after a command's name. */
  interface Parser {
    Invocation parse(List<String> args, Map<String, String> env, boolean terminal)
        throws UsageException;
  }

  /** Creates an invocation from arguments whose flags have already been recognized. */
  private interface Options {
    Invocation read(Arguments given, Map<String, String> env) throws UsageException;
  }

  Subcommand(String usage, String summary, Parser parser) {
    this.summary = summary;
    this.usage = usage;
    this.parser = parser;
  }

  /** Creates a command whose flags are listed in {@link CommandFlag}. */
  Subcommand(String usage, String summary, String description, Options options) {
    this.summary = summary;
    this.usage = usage;
    this.parser =
        (args, env, _) -> {
          Arguments given = read(args);
          return CommandFlag.HELP.isOn(given)
              ? new Invocation.Print(Help.command(description, CommandFlag.of(this)))
              : options.read(given, env);
        };
  }

  private Arguments read(List<String> args) throws UsageException {
    Arguments given = Arguments.read(PointInTimeArgument.joined(args), this::type);
    for (String name : List.copyOf(given.flags().keySet())) {
      if (flag(name).hasShortForm(name)) {
        given.flags().put(flag(name).key, given.flags().remove(name));
      }
    }
    return given;
  }

  private FlagType type(String name, String argument) throws UsageException {
    CommandFlag flag = flag(name);
    // --backup-s3-path-style is exempt from this check, because it is also a server flag and so
    // accepts more spellings of true and false.
    if (flag.type == FlagType.BOOL
        && flag != CommandFlag.BACKUP_S3_PATH_STYLE
        && !argument.matches("(?s)[^=]*(=(true|1|t|false|0|f))?")) {
      throw new UsageException(argument + " is not true or false");
    }
    return flag.type;
  }

  private CommandFlag flag(String name) throws UsageException {
    return CommandFlag.of(this).stream()
        .filter(flag -> flag.key.equals(name) || flag.hasShortForm(name))
        .findAny()
        .orElseThrow(() -> new UsageException(this + ": unknown flag --" + name));
  }

  /** Rejects the command line if it has more than {@code most} positional arguments. */
  void rejectExtraArguments(Arguments given, int most) throws UsageException {
    if (given.others().size() > most) {
      String first = UsageException.quoted(given.others().get(most));
      throw new UsageException(this + ": unexpected argument " + first);
    }
  }

  static @Nullable Subcommand named(String word) {
    for (Subcommand command : values()) {
      if (command.toString().equals(word)) {
        return command;
      }
    }
    return null;
  }

  /** Returns the command's name as users type it. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
