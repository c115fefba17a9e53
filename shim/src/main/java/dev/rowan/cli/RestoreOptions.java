package dev.rowan.cli;

import dev.rowan.backup.archive.ArchiveConfig;
import dev.rowan.backup.archive.ArchiveRestore;
import dev.rowan.backup.snapshot.RestoreSource;
import dev.rowan.dialects.endpoint.Endpoint;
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
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The command line of {@code rowan restore}. The server's flags, variables and defaults locate the
 * store.
 */
final class RestoreOptions {
  private static final String COMMAND = "restore";

  /** The name of etcd's own flag, and of etcdutl's. */
  static final String WAL_DIR = "wal-dir";

  private static final String SKIP_HASH_CHECK = "skip-hash-check";

  private static final String AT = "at";
  private static final String BUMP_REVISION = "bump-revision";
  private static final String MARK_COMPACTED = "mark-compacted";

  private static final String HELP =
      """
      Usage: rowan restore SNAPSHOT [flags]
             rowan restore URL [--at TIME|REVISION] [flags]

      Restores an etcd snapshot file, as etcdctl snapshot save writes it, or the data directory of a
      stopped etcd into an empty store: keys with every revision, leases, users, roles and alarms.
      With s3://bucket/prefix or file:///folder it restores the archive of --backup-url.
      If the restore fails, the store stays empty.

      With --initial-cluster it restores one member of a new quorum. Run it for each member, with
      the same file and the member's own --name. Then start the members with the same flags.

        --endpoint <URL>
            URL of the database, as for the server. Replaces --data-dir.
        --data-dir <path>
            Directory of the SQLite database. Default: ${name}.rowan.
        --name <text>
            Name of the member. Default: default.
        --initial-cluster <name=URL,...>
            All members of the new quorum, as for the server.
        --initial-cluster-token <text>
            Distinguishes quorums that have the same URLs. Default: etcd-cluster.
        --initial-advertise-peer-urls <URL,...>
            URLs at which the other members reach this one. Default: those in --initial-cluster.
        --wal-dir <path>
            Log of the stopped etcd, if the etcd was started with --wal-dir.
        --bump-revision <number>
            Increase the newest revision by this number, so that clients which have seen revisions
            after the snapshot notice. Needs --mark-compacted. Default: 0.
        --mark-compacted
            Compact the store at its newest revision.
        --skip-hash-check
            Restore a file without a checksum, such as a copy of etcd's member/snap/db.
        --at <time>
            Restore an archive as it was then: a time like 2026-12-18T03:10:00Z, a duration like 2h,
            or a revision. Default: its newest state.
      """
          + ArchiveOptions.ACCESS_HELP
          + """
            --help
                Print this help and exit.

          Without flags for the target, the server's variables count (ETCD_DATA_DIR).
          """;

  /** The server's flags that locate the store. */
  private static final Set<Flag> TARGET =
      Set.of(
          Flag.ENDPOINT,
          Flag.DATA_DIR,
          Flag.NAME,
          Flag.INITIAL_CLUSTER,
          Flag.INITIAL_CLUSTER_TOKEN,
          Flag.INITIAL_ADVERTISE_PEER_URLS);

  private RestoreOptions() {}

  /** Parses the arguments after {@link #COMMAND}. */
  static Invocation parse(List<String> args, Map<String, String> env) throws UsageException {
    Arguments given =
        Arguments.read(
            MomentArgument.joined(args),
            new CommandFlags(
                COMMAND,
                ArchiveOptions.withAccess(TARGET),
                Set.of(WAL_DIR, BUMP_REVISION, AT),
                Set.of(SKIP_HASH_CHECK, MARK_COMPACTED)));
    if (given.isOn(CommandFlags.HELP)) {
      return new Invocation.Print(HELP);
    }
    if (given.others().isEmpty()) {
      throw new UsageException("restore needs the path of a snapshot, or the URL of an archive");
    }
    CommandFlags.rejectMore(COMMAND, given, 1);
    Flags target = Flags.some(TARGET, given, env);
    Endpoint endpoint = Options.endpoint(target);
    if (BackupOptions.isUrl(given.others().getFirst())) {
      return archive(
          given, env, new ArchiveRestore.Target(endpoint, QuorumOptions.seeded(target, endpoint)));
    }
    String needs = "the URL of an archive: s3://bucket/prefix or file:///folder";
    ArchiveOptions.rejectAccess(given, needs);
    if (given.flags().containsKey(AT)) {
      throw new UsageException("--at needs " + needs);
    }
    return new Invocation.RestoreJob(
        new RestoreSource(
            FlagValue.path(COMMAND, given.others().getFirst()),
            given.path(WAL_DIR),
            given.isOn(SKIP_HASH_CHECK),
            bumpRevision(given)),
        endpoint,
        QuorumOptions.seeded(target, endpoint));
  }

  private static Invocation.Job archive(
      Arguments given, Map<String, String> env, ArchiveRestore.Target target)
      throws UsageException {
    for (String flag : List.of(WAL_DIR, SKIP_HASH_CHECK)) {
      if (given.flags().containsKey(flag)) {
        throw new UsageException("--" + flag + " is not for an archive: remove it");
      }
    }
    ArchiveConfig from =
        ArchiveOptions.archive(ArchiveOptions.url(given.others().getFirst()), given, env);
    FlagValue moment = given.flags().get(AT);
    Moment at = moment == null ? null : MomentArgument.parse(moment);
    long bump = bumpRevision(given);
    return progress -> ArchiveRestore.restore(from, at, bump, target, progress);
  }

  /** As in etcdutl, both flags are needed: clients may have seen the revisions in between. */
  private static long bumpRevision(Arguments given) throws UsageException {
    FlagValue bump = given.flags().get(BUMP_REVISION);
    long amount =
        bump == null ? 0 : new FlagValue(FlagType.WHOLE, bump.text(), bump.label()).number();
    if (amount > 0 != given.isOn(MARK_COMPACTED)) {
      throw new UsageException(
          "--bump-revision above 0 and --mark-compacted must be used together");
    }
    return amount;
  }
}
