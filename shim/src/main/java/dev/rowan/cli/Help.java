package dev.rowan.cli;

import dev.rowan.server.config.Flag;

/** Makes the text of {@code --help} from {@link Flag}. */
final class Help {
  private Help() {}

  static String text() {
    var text = new StringBuilder();
    text.append("Usage: rowan [flags]\n");
    for (Subcommand command : Subcommand.values()) {
      String usage = command + " " + command.usage;
      text.append("       rowan %-29s (rowan %s --help)\n".formatted(usage, command));
    }
    text.append('\n');
    text.append("Serves the etcd v3 API from a SQLite file, a SQL database or a quorum.\n");
    text.append(
        "With restore, import, export or copy it moves a store instead, and with history,\n");
    text.append("show or deleted it prints what a store held. With backup it reads an archive.\n");
    text.append("Each flag can also be set as a variable: --data-dir as ETCD_DATA_DIR.\n");
    for (Flag.Group group : Flag.Group.values()) {
      text.append('\n').append(group.title).append(":\n");
      for (Flag flag : Flag.values()) {
        if (flag.group == group && flag.isServed()) {
          append(text, flag);
        }
      }
    }
    return text.toString();
  }

  private static void append(StringBuilder text, Flag flag) {
    text.append("  ").append(flag.dashed());
    if (!flag.type.placeholder.isEmpty()) {
      text.append(" <").append(flag.type.placeholder).append('>');
    }
    text.append("\n      ").append(flag.help);
    if (!flag.fallback.isEmpty() && flag != Flag.HELP && flag != Flag.VERSION) {
      text.append(" Default: ").append(flag.fallback).append('.');
    }
    text.append('\n');
  }
}
