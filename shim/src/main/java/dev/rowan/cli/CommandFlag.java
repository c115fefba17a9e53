package dev.rowan.cli;

import static dev.rowan.cli.Subcommand.BACKUP;
import static dev.rowan.cli.Subcommand.BUMP;
import static dev.rowan.cli.Subcommand.CONSOLE;
import static dev.rowan.cli.Subcommand.COPY;
import static dev.rowan.cli.Subcommand.DELETED;
import static dev.rowan.cli.Subcommand.ERASE;
import static dev.rowan.cli.Subcommand.EXPORT;
import static dev.rowan.cli.Subcommand.HISTORY;
import static dev.rowan.cli.Subcommand.IMPORT;
import static dev.rowan.cli.Subcommand.LIMIT;
import static dev.rowan.cli.Subcommand.RESTORE;
import static dev.rowan.cli.Subcommand.SHOW;
import static dev.rowan.cli.Subcommand.SWITCH;
import static dev.rowan.cli.Subcommand.SYNC;
import static dev.rowan.cli.Subcommand.UNDELETE;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.ObjectArrays;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.FlagType;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.UsageException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The flags of the subcommands, in the order in which the help lists them. kine's flags are in
 * {@link KineOptions}.
 */
enum CommandFlag {
  FROM("from <SOURCE>", "The etcd or kine data to import, in one of the forms above.", IMPORT),
  WRITE(
      "write",
      "Make the changes. Without this flag, the command only describes them.",
      UNDELETE,
      SYNC,
      ERASE),
  REMOVE("remove", "Remove the limit of PREFIX.", LIMIT),
  AT(
      "at <time>",
      "Use the state at this point in time.",
      SHOW,
      UNDELETE,
      SYNC,
      RESTORE,
      EXPORT,
      COPY),
  SOURCE("from <SOURCE>", "The source, in one of the forms above.", SYNC),
  FROM_PREFIX("from-prefix <text>", "The source's prefix, if it differs from PREFIX.", SYNC),
  FROM_CACERT("from-cacert <path>", "CA certificates for verifying the server in --from.", SYNC),
  FROM_CERT("from-cert <path>", "Client certificate for that server.", SYNC),
  FROM_KEY("from-key <path>", "Private key of that certificate.", SYNC),
  FROM_USER("from-user <name:password>", "User for logging in to that server.", SYNC),
  QUIET_FOR(
      "observe <duration>",
      "How long to watch for clients that still write under PREFIX. Default: 12s.",
      SYNC),
  UNDO_DIR(
      "undo-dir <path>",
      "Where to save PREFIX first, so that the changes can be undone. Default: here.",
      SYNC),
  ONE_PREFIX(
      "prefix <text>", "Export only the keys under this prefix, which ends with a slash.", EXPORT),
  SINCE(
      "since <time>",
      "Only deletions or changes after this point in time. Default: all that are known.",
      HISTORY,
      DELETED,
      UNDELETE),
  UNTIL("until <time>", "Only deletions or changes up to this point in time.", HISTORY, DELETED),
  OUTPUT(
      "output <format>, -o",
      "One of the formats above.",
      Subcommand.STATUS,
      HISTORY,
      SHOW,
      DELETED),
  CLUSTER(
      "cluster",
      "Also ask the other members or instances, at their advertised URLs.",
      Subcommand.STATUS),
  COMMAND_TIMEOUT(
      "command-timeout <duration>",
      "How long to wait for each server. Default: 20s.",
      Subcommand.STATUS),
  IS_PREFIX("prefix", "Treat KEY as a prefix, even if it doesn't end with a slash.", UNDELETE),
  OVERWRITE("overwrite", "Also overwrite keys that currently have a different value.", UNDELETE),
  WITHOUT_LEASE(
      "without-lease",
      "Also restore keys whose lease no longer exists. These keys then never expire.",
      UNDELETE),
  SHOW_SECRETS(
      "show-secrets",
      "Show the values of Secrets. The server logs who requested them.",
      Groups.READERS),
  NAMESPACE(
      "namespace <text>, -n",
      "Only objects of this Kubernetes namespace, and the namespace itself.",
      Groups.NAMED_KEYS),
  ETCD_PREFIX(
      "etcd-prefix <text>",
      "The value of kube-apiserver's --etcd-prefix. Default: /registry.",
      Groups.NAMED_KEYS),
  PORT("port <number>", "The local port, for example for ssh -L. Default: any free port.", CONSOLE),
  PREFIX(
      "prefix <text>",
      "Import only keys with this prefix. Applies only to a running etcd.",
      IMPORT),
  CHECK("check", "Only show the lag, and check whether a switch would work.", SWITCH),
  OBSERVE(
      "observe <duration>",
      "How long to watch for clients that write directly to the source. Default: 30s; 0s "
          + "skips this.",
      SWITCH),
  STATUS(
      "status",
      "Show who owns the store, and the mirror's lag. Does not contact the source.",
      SWITCH),
  FORCE("force", "Take over from a source that is permanently lost. Also lifts a freeze.", SWITCH),
  ASSUME_STOPPED(
      "assume-stopped",
      "With --force: confirm that the members that don't respond are stopped.",
      SWITCH),
  ACCEPT_INCOMPLETE(
      "accept-incomplete",
      "With --force: take over although the mirror is incomplete, losing writes not yet "
          + "copied.",
      SWITCH),
  FREEZE(
      "freeze",
      "Make the store read-only, so that its snapshot can be restored into a new " + "etcd.",
      SWITCH),
  FOLLOW(
      Flag.FOLLOW, "Make the frozen store follow this etcd, which then becomes the owner.", SWITCH),
  ENDPOINTS(
      "endpoints <URL,...>",
      "URLs of the store's servers. At least one must respond. Default: "
          + "http://127.0.0.1:2379.",
      Groups.CLIENTS),
  CACERT(
      "cacert <path>",
      "CA certificates for verifying the running etcd or Rowan. Default: Java's trust " + "store.",
      Groups.CONNECTIONS),
  CERT(
      "cert <path>",
      "Client certificate for connecting to the running etcd or Rowan.",
      Groups.CONNECTIONS),
  KEY("key <path>", "Private key of the client certificate.", Groups.CONNECTIONS),
  USER(
      "user <name:password>",
      "User for logging in to the running etcd or Rowan.",
      Groups.CONNECTIONS),
  PASSWORD("password <text>", "Password, if --user doesn't include one.", Groups.CLIENTS),
  ENDPOINT(
      Flag.ENDPOINT,
      "URL of the database, as for the server. Replaces --data-dir.",
      Groups.DATABASES),
  DATA_DIR(
      Flag.DATA_DIR,
      "Directory of the SQLite database. Stop any server that uses it first.",
      Groups.DATABASES),
  NAME(Flag.NAME, "Name of the member. Default: default.", Groups.TRANSFERS),
  INITIAL_CLUSTER(
      Flag.INITIAL_CLUSTER, "All members of the new quorum, as for the server.", RESTORE),
  INITIAL_CLUSTER_TOKEN(
      Flag.INITIAL_CLUSTER_TOKEN,
      "Distinguishes quorums that have the same URLs. Default: etcd-cluster.",
      RESTORE),
  INITIAL_ADVERTISE_PEER_URLS(
      Flag.INITIAL_ADVERTISE_PEER_URLS,
      "URLs at which the other members reach this one. Default: those in --initial-cluster.",
      RESTORE),
  WAL_DIR(
      "wal-dir <path>",
      "Write-ahead log of the stopped etcd, if it was started with --wal-dir.",
      RESTORE,
      IMPORT),
  BY(
      "by <number>",
      "Raise the revision by this number. The default is a billion, plus more for an older copy.",
      BUMP),
  STATE_DIR(Flag.STATE_DIR, "The server's --state-dir, if it has one.", BUMP),
  BUMP_REVISION(
      "bump-revision <number>",
      "Raise the revision by this number, and compact; 0 keeps the revisions. Default: at least 1000000000, and more for an older backup.",
      RESTORE),
  MARK_COMPACTED(
      "mark-compacted",
      "Accepted as in etcdutl. A restore that raises the revision always compacts.",
      RESTORE),
  IF_EMPTY("if-empty", "Succeed without a change if the store already exists.", RESTORE),
  SKIP_HASH_CHECK(
      "skip-hash-check",
      "Restore a file without a checksum, such as a copy of etcd's member/snap/db.",
      RESTORE),
  BACKUP_URL(
      Flag.BACKUP_URL,
      "The archive to read: s3://bucket/prefix or file:///directory.",
      BACKUP,
      EXPORT),
  BACKUP_KEY_FILE(
      Flag.BACKUP_KEY_FILE, "File with the keys of an encrypted archive.", Groups.ARCHIVES),
  BACKUP_S3_ENDPOINT(Flag.BACKUP_S3_ENDPOINT, "The archive's S3 server.", Groups.ARCHIVES),
  BACKUP_S3_CA_FILE(Flag.BACKUP_S3_CA_FILE, "CA certificates of that server.", Groups.ARCHIVES),
  BACKUP_S3_PATH_STYLE(
      Flag.BACKUP_S3_PATH_STYLE, "Put the bucket name in the URL's path.", Groups.ARCHIVES),
  HELP("help", "Print this help and exit.", Subcommand.values());

  /** Groups of commands that share flags. */
  private static final class Groups {
    private static final Subcommand[] READERS = {HISTORY, SHOW, DELETED};
    private static final Subcommand[] NAMED_KEYS = {HISTORY, SHOW, DELETED, UNDELETE};
    private static final Subcommand[] CLIENTS = {
      Subcommand.STATUS,
      HISTORY,
      SHOW,
      DELETED,
      UNDELETE,
      SYNC,
      LIMIT,
      ERASE,
      CONSOLE,
      SWITCH,
      EXPORT
    };
    private static final Subcommand[] CONNECTIONS = ObjectArrays.concat(CLIENTS, IMPORT);
    private static final Subcommand[] DATABASES = {
      HISTORY, SHOW, DELETED, RESTORE, BUMP, IMPORT, EXPORT
    };
    private static final Subcommand[] TRANSFERS = {RESTORE, BUMP, IMPORT, EXPORT};
    private static final Subcommand[] ARCHIVES = {BACKUP, SYNC, RESTORE, EXPORT};
  }

  /** The flag's name, without the leading dashes. */
  final String key;

  final FlagType type;

  /** The flag's name, value placeholder and short form, as shown in the help. */
  final String usage;

  final String help;
  private final ImmutableSet<Subcommand> commands;

  CommandFlag(String usage, String help, Subcommand... commands) {
    this(usage, usage.contains("<") ? FlagType.ANY : FlagType.BOOL, help, commands);
  }

  /** Creates a command flag from one of the server's flags. */
  CommandFlag(Flag flag, String help, Subcommand... commands) {
    this(Help.usage(flag), flag.type, help, commands);
  }

  CommandFlag(String usage, FlagType type, String help, Subcommand... commands) {
    this.key = usage.split(" ", 2)[0];
    this.usage = usage;
    this.type = type;
    this.help = help;
    this.commands = ImmutableSet.copyOf(commands);
  }

  static List<CommandFlag> of(Subcommand command) {
    return Stream.of(values()).filter(flag -> flag.commands.contains(command)).toList();
  }

  boolean hasShortForm(String name) {
    return usage.endsWith(", -" + name);
  }

  boolean isIn(Arguments given) {
    return given.flags().containsKey(key);
  }

  boolean isOn(Arguments given) throws UsageException {
    return given.isOn(key);
  }

  @Nullable FlagValue value(Arguments given) {
    return given.flags().get(key);
  }

  @Nullable String text(Arguments given) {
    FlagValue value = value(given);
    return value == null ? null : value.text();
  }

  @Nullable Path path(Arguments given) throws UsageException {
    return given.path(key);
  }

  Duration duration(Arguments given, Duration fallback) throws UsageException {
    FlagValue value = value(given);
    return value == null
        ? fallback
        : new FlagValue(FlagType.DURATION, value.text(), value.label()).duration();
  }

  @Nullable Moment moment(Arguments given) throws UsageException {
    FlagValue value = value(given);
    return value == null ? null : PointInTimeArgument.parse(value);
  }

  @Override
  public String toString() {
    return "--" + key;
  }
}
