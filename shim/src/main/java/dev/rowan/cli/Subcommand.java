package dev.rowan.cli;

import dev.rowan.server.config.UsageException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The commands of {@code rowan}, in the order of its help. */
enum Subcommand {
  HISTORY(
      "KEY", "Print the changes of a key.", (args, env, _) -> InspectOptions.history(args, env)),
  SHOW("KEY --at TIME", "Print a key as it was.", (args, env, _) -> InspectOptions.show(args, env)),
  DELETED(
      "[PREFIX]",
      "List deleted keys, or print manifests that bring them back.",
      (args, env, _) -> InspectOptions.deleted(args, env)),
  UNDELETE(
      "KEY",
      "Write keys back with the bytes that they had.",
      (args, env, _) -> UndeleteOptions.parse(args, env)),
  CONSOLE(
      "",
      "Show a running store and its history in a browser.",
      (args, env, _) -> ConsoleOptions.parse(args, env)),
  BACKUP(
      "list|verify",
      "Show or check the archive of a continuous backup.",
      (args, env, _) -> ArchiveOptions.parse(args, env)),
  RESTORE(
      "SNAPSHOT|URL",
      "Fill an empty store from a snapshot or an archive.",
      (args, env, _) -> RestoreOptions.parse(args, env)),
  IMPORT(
      "--from SOURCE",
      "Fill an empty store from etcd or kine.",
      (args, env, _) -> TransferOptions.importing(args, env)),
  EXPORT(
      "FILE",
      "Write a store to an etcd snapshot file.",
      (args, env, _) -> TransferOptions.export(args, env)),
  COPY(
      "FROM TO",
      "Copy a store into another database.",
      (args, env, _) -> TransferOptions.copy(args, env)),
  KINE("", "Serve with kine's flags.", KineOptions::parse);

  /** The arguments, for the help. */
  final String usage;

  final String summary;

  // The lambdas have no state.
  @SuppressWarnings("ImmutableEnumChecker")
  final Parser parser;

  /** Parses the arguments after a command's name. */
  interface Parser {
    Invocation parse(List<String> args, Map<String, String> env, boolean terminal)
        throws UsageException;
  }

  Subcommand(String usage, String summary, Parser parser) {
    this.summary = summary;
    this.usage = usage;
    this.parser = parser;
  }

  static @Nullable Subcommand named(String word) {
    for (Subcommand command : values()) {
      if (command.toString().equals(word)) {
        return command;
      }
    }
    return null;
  }

  /** The name as users type it. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
