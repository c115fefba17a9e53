package dev.rowan.cli;

import static dev.rowan.cli.Subcommand.BACKUP;
import static dev.rowan.cli.Subcommand.BUMP;
import static dev.rowan.cli.Subcommand.CONSOLE;
import static dev.rowan.cli.Subcommand.COPY;
import static dev.rowan.cli.Subcommand.DELETED;
import static dev.rowan.cli.Subcommand.EXPORT;
import static dev.rowan.cli.Subcommand.HISTORY;
import static dev.rowan.cli.Subcommand.IMPORT;
import static dev.rowan.cli.Subcommand.RESTORE;
import static dev.rowan.cli.Subcommand.SHOW;
import static dev.rowan.cli.Subcommand.SWITCH;
import static dev.rowan.cli.Subcommand.UNDELETE;

import com.google.common.collect.ImmutableSet;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.FlagType;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.UsageException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The flags of the commands, in the order of their help. {@link KineOptions} has those of kine. */
enum CommandFlag {
  FROM("from <SOURCE>", "What to import.", IMPORT),
  WRITE("write", "Write the keys.", UNDELETE),
  AT("at <time>", "Take the state of this moment.", SHOW, UNDELETE, RESTORE, EXPORT, COPY),
  SINCE(
      "since <time>",
      "Only deletions or changes after this moment. Default: all that are known.",
      HISTORY,
      DELETED,
      UNDELETE),
  UNTIL("until <time>", "Only deletions or changes up to this moment.", HISTORY, DELETED),
  OUTPUT("output <format>, -o", "One of the formats above.", Of.READERS),
  IS_PREFIX("prefix", "KEY is a prefix, also without a slash at its end.", UNDELETE),
  OVERWRITE("overwrite", "Also replace keys that have another value now.", UNDELETE),
  WITHOUT_LEASE(
      "without-lease",
      "Also put back keys whose lease has ended. They then never expire.",
      UNDELETE),
  SHOW_SECRETS(
      "show-secrets",
      "Show the values of Secrets. The server logs who asked for them.",
      Of.READERS),
  NAMESPACE(
      "namespace <text>, -n",
      "Only objects of this Kubernetes namespace, and the namespace itself.",
      Of.NAMED_KEYS),
  ETCD_PREFIX(
      "etcd-prefix <text>",
      "The flag of that name of kube-apiserver. Default: /registry.",
      Of.NAMED_KEYS),
  PORT("port <number>", "The local port, for example for ssh -L. Default: a free one.", CONSOLE),
  PREFIX(
      "prefix <text>", "Import only keys that begin with this text. For a running etcd.", IMPORT),
  CHECK("check", "Only show the lag, and check whether a switch would work.", SWITCH),
  OBSERVE(
      "observe <duration>",
      "How long to look for clients that write to the source directly. Default: 30s; 0s for not at all.",
      SWITCH),
  STATUS("status", "Show who owns the store, and the copy's lag. Asks the source nothing.", SWITCH),
  FORCE("force", "Take over from a source that is permanently lost. Also ends a freeze.", SWITCH),
  ASSUME_STOPPED(
      "assume-stopped",
      "With --force: you have made sure that the members which give no answer are stopped.",
      SWITCH),
  ACCEPT_INCOMPLETE(
      "accept-incomplete",
      "With --force: take over during a new copy, and lose the writes that the copy lacks.",
      SWITCH),
  FREEZE("freeze", "Stop the owner's writes, to restore its snapshot into a new etcd.", SWITCH),
  FOLLOW(Flag.FOLLOW, "Let the frozen store follow that etcd, which then owns it.", SWITCH),
  ENDPOINTS(
      "endpoints <URL,...>",
      "URLs of the store's servers, of which one has to answer. Default: http://127.0.0.1:2379.",
      Of.CLIENTS),
  CACERT(
      "cacert <path>",
      "CA certificates that verify the running etcd or Rowan. Default: Java's.",
      Of.CONNECTIONS),
  CERT("cert <path>", "Client certificate for it.", Of.CONNECTIONS),
  KEY("key <path>", "Key of the client certificate.", Of.CONNECTIONS),
  USER("user <name:password>", "User of the running etcd or Rowan.", Of.CONNECTIONS),
  PASSWORD("password <text>", "Password, if --user has none.", Of.CLIENTS),
  ENDPOINT(
      Flag.ENDPOINT, "URL of the database, as for the server. Replaces --data-dir.", Of.DATABASES),
  DATA_DIR(
      Flag.DATA_DIR, "Directory of the SQLite database. Stop a server that uses it.", Of.DATABASES),
  NAME(Flag.NAME, "Name of the member. Default: default.", Of.TRANSFERS),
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
      "Log of the stopped etcd, if it was started with --wal-dir.",
      RESTORE,
      IMPORT),
  BY("by <number>", "Raise the revision by this number. The default is 1000000000.", BUMP),
  STATE_DIR(Flag.STATE_DIR, "The server's --state-dir, if it has one.", BUMP),
  BUMP_REVISION(
      "bump-revision <number>",
      "Raise the revision by this number, beyond what clients have seen. Needs --mark-compacted.",
      RESTORE),
  MARK_COMPACTED("mark-compacted", "Compact the store at its newest revision.", RESTORE),
  SKIP_HASH_CHECK(
      "skip-hash-check",
      "Restore a file without a checksum, such as a copy of etcd's member/snap/db.",
      RESTORE),
  BACKUP_URL(
      Flag.BACKUP_URL,
      "The archive to read: s3://bucket/prefix or file:///directory.",
      BACKUP,
      EXPORT),
  BACKUP_KEY_FILE(Flag.BACKUP_KEY_FILE, "Keys of an encrypted archive.", Of.ARCHIVES),
  BACKUP_S3_ENDPOINT(Flag.BACKUP_S3_ENDPOINT, "The archive's S3 server.", Of.ARCHIVES),
  BACKUP_S3_CA_FILE(Flag.BACKUP_S3_CA_FILE, "CA certificates of that server.", Of.ARCHIVES),
  BACKUP_S3_PATH_STYLE(
      Flag.BACKUP_S3_PATH_STYLE, "Name the bucket in the URL's path.", Of.ARCHIVES),
  HELP("help", "Print this help and exit.", Subcommand.values());

  /** Commands that share flags. */
  private static final class Of {
    private static final Subcommand[] READERS = {HISTORY, SHOW, DELETED};
    private static final Subcommand[] NAMED_KEYS = {HISTORY, SHOW, DELETED, UNDELETE};
    private static final Subcommand[] CLIENTS = {HISTORY, SHOW, DELETED, UNDELETE, CONSOLE, SWITCH};
    private static final Subcommand[] CONNECTIONS = {
      HISTORY, SHOW, DELETED, UNDELETE, CONSOLE, IMPORT, SWITCH
    };
    private static final Subcommand[] DATABASES = {
      HISTORY, SHOW, DELETED, RESTORE, BUMP, IMPORT, EXPORT
    };
    private static final Subcommand[] TRANSFERS = {RESTORE, BUMP, IMPORT, EXPORT};
    private static final Subcommand[] ARCHIVES = {BACKUP, RESTORE, EXPORT};
  }

  /** The name without dashes. */
  final String key;

  final FlagType type;

  /** The name, its value and its short form, as in the help. */
  final String usage;

  final String help;
  private final ImmutableSet<Subcommand> commands;

  CommandFlag(String usage, String help, Subcommand... commands) {
    this(usage, usage.contains("<") ? FlagType.ANY : FlagType.BOOL, help, commands);
  }

  /** One of the server's flags. */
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

  @Nullable Moment moment(Arguments given) throws UsageException {
    FlagValue value = value(given);
    return value == null ? null : MomentArgument.parse(value);
  }

  @Override
  public String toString() {
    return "--" + key;
  }
}
