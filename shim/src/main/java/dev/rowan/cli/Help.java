package dev.rowan.cli;

import dev.rowan.server.config.Flag;
import java.util.List;

/** Builds the output of {@code rowan help}. */
final class Help {
  private static final String USAGE =
      """
      Usage: rowan [COMMAND] [flags]

      Without a command, it serves etcd's API on 127.0.0.1:2379, with data in default.rowan.
      """;

  private Help() {}

  /** Returns the short overview, which fits on one screen. */
  static String overview() {
    var text = new StringBuilder(USAGE).append('\n');
    for (Subcommand command : Subcommand.values()) {
      text.append("  %-21s %s\n".formatted(command + " " + command.usage, command.summary));
    }
    return text.append(
            "rowan help flags lists the server's flags, and rowan help COMMAND those of a command.\n")
        .toString();
  }

  /** Returns the full help, which lists the commands and all server flags. */
  static String flags() {
    var text = new StringBuilder(USAGE);
    text.append(
        "Each flag can also be set as an environment variable: --data-dir as "
            + "ETCD_DATA_DIR.\n\nCommands:\n");
    for (Subcommand command : Subcommand.values()) {
      text.append(
          "  %s\n      %s\n".formatted((command + " " + command.usage).strip(), command.summary));
    }
    for (Flag.Group group : Flag.Group.values()) {
      text.append('\n').append(group.title).append(":\n");
      for (Flag flag : Flag.values()) {
        if (flag.group == group && flag.isSupported()) {
          append(text, flag);
        }
      }
    }
    return text.toString();
  }

  private static void append(StringBuilder text, Flag flag) {
    text.append("  --").append(usage(flag)).append("\n      ").append(flag.help);
    if (!flag.defaultValue.isEmpty() && flag != Flag.HELP && flag != Flag.VERSION) {
      text.append(" Default: ").append(flag.defaultValue).append('.');
    }
    text.append('\n');
  }

  static String usage(Flag flag) {
    return flag.key() + (flag.type.placeholder.isEmpty() ? "" : " <" + flag.type.placeholder + ">");
  }

  static String command(String description, List<CommandFlag> flags) {
    var text = new StringBuilder(description).append('\n');
    flags.forEach(flag -> text.append("  --%s\n      %s\n".formatted(flag.usage, flag.help)));
    if (flags.contains(CommandFlag.AT) || flags.contains(CommandFlag.SINCE)) {
      text.append(
          """

          A time can be given as "2026-12-18 03:10" in the local time zone, 2026-12-18T03:10:00Z,
          yesterday, "2h ago", 2h, or a revision.
          """);
    }
    if (flags.contains(CommandFlag.ENDPOINTS)) {
      text.append(
          "\netcdctl's environment variables also apply, such as ETCDCTL_ENDPOINTS. "
              + "ETCDCTL_USER keeps\n--user off the command line.\n");
    }
    if (flags.contains(CommandFlag.NAME)) {
      text.append(
          "\nIf no flag specifies the store, the server's environment variables apply "
              + "(ETCD_DATA_DIR).\nThe default directory is ${name}.rowan.\n");
    } else if (flags.contains(CommandFlag.DATA_DIR)) {
      text.append(
          "With --endpoint or --data-dir instead, Rowan reads a database without a server.\n");
    }
    if (flags.contains(CommandFlag.BACKUP_KEY_FILE)) {
      text.append(
          "\nThe server's environment variables for the archive's keys and S3 server also "
              + "apply.\n");
    }
    return text.toString();
  }
}
