package dev.rowan.cli;

import dev.rowan.base.command.CommandException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.archive.ArchiveConfig;
import dev.rowan.features.backup.archive.ArchiveRestore;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.features.backup.snapshot.RevisionBump;
import dev.rowan.features.quorum.SeededMember;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.BackupOptions;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.FlagType;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.Options;
import dev.rowan.server.config.QuorumOptions;
import dev.rowan.server.config.UsageException;
import dev.rowan.server.start.LastServed;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Parses the command line of {@code rowan restore}. The store is located using the same flags,
 * environment variables and defaults as the server.
 */
final class RestoreOptions {

  static final String HELP =
      """
      Usage: rowan restore SNAPSHOT [flags]
             rowan restore URL [--at TIME|REVISION] [flags]

      Restores an etcd snapshot file, as written by etcdctl snapshot save, or the data directory of a
      stopped etcd into an empty store: keys with every revision, leases, users, roles and alarms.
      The snapshot may be in a ZIP file, as written by K3s.
      With s3://bucket/prefix or file:///directory it restores an archive written with --backup-url.
      If the restore fails, the store stays empty.

      Like rowan bump, it raises the revision and compacts the store, so that clients that have seen
      later revisions read everything again. For a migration, --bump-revision 0 keeps the revisions.

      With --initial-cluster it restores one member of a new quorum. Run it for each member, with
      the same file and --bump-revision, and the member's own --name. Without --bump-revision, it
      prints the number to use. Then start the members with the same flags.

      --at applies only to an archive. Without it, Rowan restores the latest state.
      """;

  /** The server's flags that locate the store. */
  private static final Set<Flag> TARGET =
      Set.of(
          Flag.ENDPOINT,
          Flag.DATA_DIR,
          Flag.NAME,
          Flag.STATE_DIR,
          Flag.INITIAL_CLUSTER,
          Flag.INITIAL_CLUSTER_TOKEN,
          Flag.INITIAL_ADVERTISE_PEER_URLS);

  private RestoreOptions() {}

  static Invocation parse(Arguments given, Map<String, String> env) throws UsageException {
    Invocation.Job restore = restore(given, env);
    if (!CommandFlag.IF_EMPTY.isOn(given)) {
      return restore;
    }
    return (Invocation.Job)
        progress -> {
          try {
            return restore.run(progress);
          } catch (CommandException e) {
            if (e.getCause() instanceof LogException.Conflict conflict) {
              return "nothing was restored, because the store isn't empty: "
                  + conflict.getMessage()
                  + "\n";
            }
            throw e;
          }
        };
  }

  private static Invocation.Job restore(Arguments given, Map<String, String> env)
      throws UsageException {
    if (given.others().isEmpty()) {
      throw new UsageException("restore needs the path of a snapshot, or the URL of an archive");
    }
    Subcommand.RESTORE.rejectExtraArguments(given, 1);
    Flags flags = Flags.readSubset(TARGET, given, env);
    Endpoint endpoint = Options.endpoint(flags);
    var target = new ArchiveRestore.Target(endpoint, QuorumOptions.seeded(flags, endpoint));
    RevisionBump bump = bump(given, flags, target);
    if (BackupOptions.isUrl(given.others().getFirst())) {
      return archive(given, env, target, bump);
    }
    String needs = "the URL of an archive: s3://bucket/prefix or file:///directory";
    ArchiveOptions.rejectAccess(given, needs);
    if (CommandFlag.AT.isIn(given)) {
      throw new UsageException("--at needs " + needs);
    }
    return new Invocation.RestoreJob(
        new RestoreSource(
            FlagValue.path("restore", given.others().getFirst()),
            CommandFlag.WAL_DIR.path(given),
            CommandFlag.SKIP_HASH_CHECK.isOn(given),
            bump),
        endpoint,
        target.member());
  }

  private static Invocation.Job archive(
      Arguments given, Map<String, String> env, ArchiveRestore.Target target, RevisionBump bump)
      throws UsageException {
    for (CommandFlag flag : List.of(CommandFlag.WAL_DIR, CommandFlag.SKIP_HASH_CHECK)) {
      if (flag.isIn(given)) {
        throw new UsageException(flag + " does not apply to an archive: remove it");
      }
    }
    ArchiveConfig from =
        ArchiveOptions.archive(ArchiveOptions.url(given.others().getFirst()), given, env);
    Moment at = CommandFlag.AT.moment(given);
    return progress -> ArchiveRestore.restore(from, at, bump, target, progress);
  }

  /** Reads --bump-revision. etcdutl's --mark-compacted is accepted, although it is implied. */
  private static RevisionBump bump(Arguments given, Flags flags, ArchiveRestore.Target target)
      throws UsageException {
    FlagValue bump = CommandFlag.BUMP_REVISION.value(given);
    if (bump == null) {
      Endpoint endpoint = target.endpoint();
      LastServed record =
          LastServed.read(LastServed.file(endpoint, Options.stateDir(flags, endpoint)));
      SeededMember member = target.member();
      return new RevisionBump.Derived(
          record == null ? 0 : record.head().revision(),
          member != null && member.members().size() > 1,
          0);
    }
    long amount = new FlagValue(FlagType.WHOLE, bump.text(), bump.label()).number();
    if (amount == 0 && CommandFlag.MARK_COMPACTED.isOn(given)) {
      throw new UsageException(
          "--mark-compacted needs a raised revision: remove it, or --bump-revision 0");
    }
    return new RevisionBump.Fixed(amount, 0);
  }
}
