package dev.rowan.cli;

import dev.rowan.server.config.UsageException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The commands of {@code rowan}, in the order of its help. */
enum Subcommand {
  RESTORE("SNAPSHOT|URL [flags]", (args, env, _) -> RestoreOptions.parse(args, env)),
  BACKUP("list|verify [URL]", (args, env, _) -> ArchiveOptions.parse(args, env)),
  IMPORT("--from SOURCE [flags]", (args, env, _) -> TransferOptions.importing(args, env)),
  EXPORT("FILE [flags]", (args, env, _) -> TransferOptions.export(args, env)),
  COPY("FROM TO", (args, env, _) -> TransferOptions.copy(args, env)),
  KINE("[kine's flags]", KineOptions::parse),
  HISTORY("KEY [flags]", (args, env, _) -> InspectOptions.history(args, env)),
  SHOW("KEY --at TIME [flags]", (args, env, _) -> InspectOptions.show(args, env)),
  DELETED("[PREFIX] [flags]", (args, env, _) -> InspectOptions.deleted(args, env)),
  UNDELETE("KEY [--write] [flags]", (args, env, _) -> UndeleteOptions.parse(args, env)),
  CONSOLE("[flags]", (args, env, _) -> ConsoleOptions.parse(args, env));

  /** The arguments, for the help. */
  final String usage;

  // The lambdas have no state.
  @SuppressWarnings("ImmutableEnumChecker")
  final Parser parser;

  /** Parses the arguments after a command's name. */
  interface Parser {
    Invocation parse(List<String> args, Map<String, String> env, boolean terminal)
        throws UsageException;
  }

  Subcommand(String usage, Parser parser) {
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
