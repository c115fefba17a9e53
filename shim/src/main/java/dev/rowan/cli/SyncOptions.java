package dev.rowan.cli;

import com.google.protobuf.ByteString;
import dev.rowan.features.backup.prefix.PrefixSource;
import dev.rowan.features.backup.prefix.PrefixSync;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.BackupOptions;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.UsageException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Parses the command line of {@code rowan sync}. */
final class SyncOptions {
  /** kube-apiserver renews its own lease every ten seconds. */
  private static final Duration OBSERVE = Duration.ofSeconds(12);

  /** Keeps the password for the source off the command line, which other users can see. */
  private static final String USER_VARIABLE = "ROWAN_FROM_USER";

  private static final List<CommandFlag> SOURCE_SERVER_FLAGS =
      List.of(
          CommandFlag.FROM_CACERT,
          CommandFlag.FROM_CERT,
          CommandFlag.FROM_KEY,
          CommandFlag.FROM_USER);

  static final String HELP =
      """
      Usage: rowan sync PREFIX --at TIME [--write] [flags]
             rowan sync PREFIX --from SOURCE [--at TIME] [--write] [flags]

      Makes the keys under PREFIX, which ends with a slash, equal to a source, while the store keeps
      serving other keys. It writes the differences as new revisions, and deletes the keys that the
      source lacks. Without --write, it only shows what it would do. Stop the clients that write under
      PREFIX first. If the command is interrupted, repeat it.

      Without --from, the source is the store itself, at a point in its history. SOURCE is one of:

        s3://bucket/prefix, file:///directory
            An archive written with --backup-url, at its latest state or --at.
        http://HOST:PORT, https://HOST:PORT
            A running etcd, kine or Rowan. --at needs Rowan. ROWAN_FROM_USER keeps --from-user off
            the command line.
        kine:sqlite:///PATH, kine:postgres://…, kine:mysql://…
            A kine database.
        a path
            A snapshot file, such as one from rowan export --prefix.
      """;

  private SyncOptions() {}

  static Invocation parse(Arguments given, Map<String, String> env) throws UsageException {
    if (given.others().isEmpty()) {
      throw new UsageException("sync needs a prefix, such as /registry/");
    }
    Subcommand.SYNC.rejectExtraArguments(given, 1);
    ByteString prefix = prefix("sync", given.others().getFirst());
    String other = CommandFlag.FROM_PREFIX.text(given);
    ByteString sourcePrefix = other == null ? prefix : prefix("--from-prefix", other);
    List<LiveSource> servers = RemoteOptions.servers(given, env);
    if (!CommandFlag.SOURCE.isIn(given)) {
      checkOwnSource(prefix, sourcePrefix, CommandFlag.AT.isIn(given));
    }
    PrefixSource source = source(given, env, servers);
    if (!(source instanceof PrefixSource.Archive)) {
      ArchiveOptions.rejectAccess(given, "an archive in --from");
    }
    var write =
        new PrefixSync.Write(
            CommandFlag.QUIET_FOR.duration(given, OBSERVE),
            Objects.requireNonNullElse(CommandFlag.UNDO_DIR.path(given), Path.of(".")),
            RemoteOptions.flags(given));
    return new Invocation.Sync(
        new PrefixSync.Request(
            servers, prefix, source, sourcePrefix, CommandFlag.WRITE.isOn(given) ? write : null));
  }

  /** Requires the final slash, so that /a never matches /ab/. */
  static ByteString prefix(String label, String text) throws UsageException {
    if (!text.endsWith("/")) {
      throw new UsageException(
          "%s: the prefix must end with a slash, as in %s"
              .formatted(label, UsageException.quoted(text + "/")));
    }
    return ByteString.copyFromUtf8(text);
  }

  private static void checkOwnSource(ByteString prefix, ByteString source, boolean past)
      throws UsageException {
    if (prefix.equals(source) && !past) {
      throw new UsageException("sync needs a source: --at for an earlier state, or --from");
    }
    if (!prefix.equals(source) && (prefix.startsWith(source) || source.startsWith(prefix))) {
      throw new UsageException("within one store, neither prefix may contain the other");
    }
  }

  private static PrefixSource source(Arguments given, Map<String, String> env, List<LiveSource> own)
      throws UsageException {
    String from = CommandFlag.SOURCE.text(given);
    Moment at = CommandFlag.AT.moment(given);
    if (from != null && TransferOptions.isServer(from)) {
      return new PrefixSource.Server(List.of(server(from, given, env)), at);
    }
    for (CommandFlag flag : SOURCE_SERVER_FLAGS) {
      if (flag.isIn(given)) {
        throw new UsageException(flag + " needs a running server: --from https://HOST:PORT");
      }
    }
    if (from == null) {
      return new PrefixSource.Server(own, at);
    }
    if (from.startsWith("s3://") || from.startsWith("file://")) {
      return new PrefixSource.Archive(
          ArchiveOptions.archive(ArchiveOptions.url(from), given, env), at);
    }
    if (at != null) {
      throw new UsageException("--at needs a history or an archive, but --from has only one state");
    }
    if (from.startsWith(TransferOptions.KINE)) {
      return new PrefixSource.Kine(TransferOptions.kine("--from", from, env));
    }
    if (BackupOptions.isUrl(from)) {
      throw new UsageException(
          "--from: for a kine database, put kine: before its URL. For a Rowan store, specify the"
              + " URL of a server");
    }
    return new PrefixSource.Snapshot(FlagValue.path("--from", from));
  }

  private static LiveSource server(String from, Arguments given, Map<String, String> env)
      throws UsageException {
    String user = CommandFlag.FROM_USER.text(given);
    return TransferOptions.server(
        from,
        given,
        new TransferOptions.TlsFlags(
            CommandFlag.FROM_CACERT, CommandFlag.FROM_CERT, CommandFlag.FROM_KEY),
        user == null ? env.get(USER_VARIABLE) : user,
        "");
  }
}
