package dev.rowan.cli;

import dev.rowan.features.backup.archive.ArchiveConfig;
import dev.rowan.features.backup.archive.ArchiveReport;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.BackupOptions;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.FlagType;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.UsageException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Parses the command line of {@code rowan backup}, and the flags shared by all commands that read
 * an archive.
 */
final class ArchiveOptions {

  /** The server flags that specify how to access and decrypt an archive. */
  private static final Set<Flag> ACCESS =
      Set.of(
          Flag.BACKUP_KEY_FILE,
          Flag.BACKUP_S3_ENDPOINT,
          Flag.BACKUP_S3_CA_FILE,
          Flag.BACKUP_S3_PATH_STYLE);

  static final String HELP =
      """
      Usage: rowan backup list [URL] [flags]
             rowan backup verify [URL] [flags]

      Reads the archive that a server writes with --backup-url: s3://bucket/prefix or file:///directory.
      URL defaults to ETCD_BACKUP_URL.

        list
            Shows the times and revisions that rowan restore --at can restore.
        verify
            Downloads each generation into the temporary directory, and checks all its objects. Exits
            with status 1 if one is missing or damaged.
      """;

  private ArchiveOptions() {}

  static Invocation parse(Arguments given, Map<String, String> env) throws UsageException {
    Set<Flag> named = Set.of(Flag.BACKUP_URL);
    String action = given.others().isEmpty() ? "" : given.others().getFirst();
    if (!action.equals("list") && !action.equals("verify")) {
      throw new UsageException("backup needs list or verify, such as: rowan backup list URL");
    }
    Subcommand.BACKUP.rejectExtraArguments(
        given, given.flags().containsKey(Flag.BACKUP_URL.key()) ? 1 : 2);
    FlagValue url =
        given.others().size() == 2
            ? url(given.others().getLast())
            : Flags.readSubsetPerFlag(named, given, env).given(Flag.BACKUP_URL);
    if (url == null) {
      throw new UsageException("backup " + action + " needs the URL of an archive");
    }
    ArchiveConfig archive = archive(url, given, env);
    return action.equals("list")
        ? (Invocation.Job) _ -> ArchiveReport.list(archive)
        : (Invocation.Job) progress -> ArchiveReport.verify(archive, progress);
  }

  static FlagValue url(String argument) {
    return new FlagValue(FlagType.ARCHIVE, argument, "the archive's URL");
  }

  static ArchiveConfig archive(FlagValue url, Arguments given, Map<String, String> env)
      throws UsageException {
    // The S3 environment variables are ignored if the archive is a local directory. They may have
    // been set for the server's backups, and must not make this command fail.
    boolean directory = url.text().startsWith("file:");
    Map<String, String> variables = new HashMap<>(env);
    variables.keySet().removeIf(name -> directory && name.contains("_BACKUP_S3_"));
    return BackupOptions.archive(url, Flags.readSubsetPerFlag(ACCESS, given, variables));
  }

  /** Rejects the archive access flags when the source is not an archive. */
  static void rejectAccess(Arguments given, String needs) throws UsageException {
    for (Flag flag : ACCESS) {
      if (given.flags().containsKey(flag.key())) {
        throw new UsageException(flag.dashed() + " needs " + needs);
      }
    }
  }
}
