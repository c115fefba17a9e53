package dev.rowan.cli;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.HostPort;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.endpoint.KineEndpoint;
import dev.rowan.features.backup.archive.ArchiveConfig;
import dev.rowan.features.backup.archive.ArchiveRestore;
import dev.rowan.features.backup.prefix.OpenSource;
import dev.rowan.features.backup.prefix.PrefixSource;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.features.backup.snapshot.RevisionBump;
import dev.rowan.features.backup.transfer.KineExport;
import dev.rowan.net.client.LiveSource;
import dev.rowan.net.grpc.UnixSockets;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.BackupOptions;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.Options;
import dev.rowan.server.config.UsageException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Parses the command lines of {@code rowan copy}, {@code rowan import} and {@code rowan export}.
 */
final class TransferOptions {

  /**
   * The environment variable that can be used instead of --user. It keeps the password off the
   * command line, which other users can see.
   */
  private static final String USER_VARIABLE = "ROWAN_IMPORT_USER";

  static final String KINE = "kine:";

  /** The server's flags that locate the store. */
  private static final Set<Flag> STORE = Set.of(Flag.ENDPOINT, Flag.DATA_DIR, Flag.NAME);

  private static final List<CommandFlag> LIVE_FLAGS =
      List.of(
          CommandFlag.PREFIX,
          CommandFlag.USER,
          CommandFlag.CACERT,
          CommandFlag.CERT,
          CommandFlag.KEY);

  static final String COPY_HELP =
      """
      Usage: rowan copy FROM TO [flags]

      Copies a store to another database, which must be empty: every revision, leases, users,
      roles and alarms. FROM and TO are URLs, as for the server's --endpoint: sqlite:///path,
      postgres://…, mysql://…. If the copy fails, TO stays empty. At the end, Rowan reads the copy
      and compares it with the original.

      Stop Rowan before you copy a SQLite file. PostgreSQL, MariaDB and MySQL may be in use: later
      writes are not copied.

      With kine: before TO, Rowan writes the current keys into kine's table, and keeps that table's
      former rows in another one. Stop Rowan and kine first.

      --at needs --history-retention on the server, and leaves out earlier revisions. Restart clients
      that remember revisions, or use rowan export --at and rowan restore.
      """;

  static final String IMPORT_HELP =
      """
      Usage: rowan import --from SOURCE [flags]

      Imports a store into an empty one, which stays empty if the import fails. SOURCE is one of:

        http://HOST:PORT, https://HOST:PORT
            A running etcd or Rowan. Rowan imports every revision, leases, users, roles and alarms.
            With --prefix, or if the user may not take snapshots, it imports only the latest
            revision of each key, and the leases.
        kine:sqlite:///PATH, kine:postgres://…, kine:mysql://…
            A kine database; stop kine first. Only the latest revision of each key is imported.
            Keys with a lease get its full TTL, counted from the import. If kine and Rowan use the
            same URL, kine: alone is enough.
        a path
            An etcd snapshot file, or the data directory of a stopped etcd.

      ROWAN_IMPORT_USER keeps --user off the command line.
      """;

  static final String EXPORT_HELP =
      """
      Usage: rowan export FILE [flags]

      Writes a store to a new etcd snapshot file, for etcdutl snapshot restore or rowan restore.
      Stop Rowan before you export a SQLite database, or run etcdctl snapshot save instead.

      With --backup-url, it exports an archive instead. --at needs an archive or --history-retention
      on the server, and leaves out earlier revisions.

      With --prefix, it exports the current keys of one cluster, for rowan sync or rowan restore. It
      reads them from the running servers in --endpoints, or from the archive in --backup-url.
      """;

  private TransferOptions() {}

  static Invocation copy(Arguments given, Map<String, String> env) throws UsageException {
    List<String> databases = given.others();
    if (databases.size() != 2) {
      throw new UsageException("copy needs two databases: rowan copy FROM TO");
    }
    Endpoint from = endpoint("copy: FROM", databases.getFirst(), env);
    if (databases.getLast().startsWith(KINE)) {
      if (CommandFlag.AT.isIn(given)) {
        throw new UsageException("--at can't be used with kine, which would reuse revisions");
      }
      Endpoint kine = kine("copy: TO", databases.getLast(), env);
      return (Invocation.Job) progress -> KineExport.write(from, kine, progress);
    }
    Endpoint to = endpoint("copy: TO", databases.getLast(), env);
    if (from.equals(to)) {
      throw new UsageException("copy: FROM and TO are the same");
    }
    return new Invocation.CopyJob(from, to, CommandFlag.AT.moment(given));
  }

  static Invocation importing(Arguments given, Map<String, String> env) throws UsageException {
    Subcommand.IMPORT.rejectExtraArguments(given, 0);
    String from = CommandFlag.FROM.text(given);
    if (from == null) {
      throw new UsageException(
          "import needs --from: the URL of an etcd server, kine:ENDPOINT, or the path of "
              + "a snapshot or of etcd's data directory");
    }
    boolean live = isServer(from);
    checkFlags(given, live, from.startsWith(KINE));
    Flags store = Flags.readSubset(STORE, given, env);
    Endpoint to = Options.endpoint(store);
    if (live) {
      return new Invocation.LiveImportJob(source(from, given, env), to);
    }
    if (from.equals(KINE) && to instanceof Endpoint.Server) {
      return new Invocation.KineImportJob(KineEndpoint.of(store.get(Flag.ENDPOINT).text(), to), to);
    }
    if (from.startsWith(KINE)) {
      return new Invocation.KineImportJob(kine("--from", from, env), to);
    }
    if (from.contains("://")) {
      throw new UsageException(
          "--from: "
              + from.substring(0, from.indexOf("://"))
              + ":// is not an etcd URL. For a kine database, put kine: before its URL. For"
              + " a Rowan database, use rowan copy");
    }
    return new Invocation.RestoreJob(
        new RestoreSource(
            FlagValue.path("--from", from),
            CommandFlag.WAL_DIR.path(given),
            false,
            RevisionBump.NONE),
        to,
        null);
  }

  static boolean isServer(String from) {
    return from.startsWith("http://") || from.startsWith("https://") || UnixSockets.isUrl(from);
  }

  /** Parses the URL of kine's database, after its prefix {@value #KINE}. */
  static Endpoint kine(String label, String text, Map<String, String> env) throws UsageException {
    return endpoint(
        label, text.substring(KINE.length()), (url, dir) -> KineEndpoint.parse(url, dir, env));
  }

  /** Rejects flags that apply only to a different kind of source. */
  private static void checkFlags(Arguments given, boolean live, boolean kine)
      throws UsageException {
    for (CommandFlag flag : LIVE_FLAGS) {
      if (!live && flag.isIn(given)) {
        throw new UsageException(flag + " needs a running etcd: --from http://HOST:PORT");
      }
    }
    if ((live || kine) && CommandFlag.WAL_DIR.isIn(given)) {
      throw new UsageException("--wal-dir needs the data directory of a stopped etcd: --from DIR");
    }
  }

  static Invocation export(Arguments given, Map<String, String> env) throws UsageException {
    if (given.others().isEmpty()) {
      throw new UsageException("export needs the path of a new file");
    }
    if (BackupOptions.isUrl(given.others().getFirst())) {
      throw new UsageException(
          "export writes a file. For an archive: rowan export FILE --backup-url URL");
    }
    Subcommand.EXPORT.rejectExtraArguments(given, 1);
    Path file = FlagValue.path("export", given.others().getFirst());
    Moment at = CommandFlag.AT.moment(given);
    // An archive is exported only if --backup-url is given as a flag. ETCD_BACKUP_URL is ignored,
    // because the command may have inherited it from the server's environment.
    FlagValue url = given.flags().get(Flag.BACKUP_URL.key());
    String prefix = CommandFlag.ONE_PREFIX.text(given);
    if (url == null) {
      ArchiveOptions.rejectAccess(given, "--backup-url");
    }
    for (CommandFlag flag : RemoteOptions.FLAGS) {
      if (flag.isIn(given) && (prefix == null || url != null)) {
        throw new UsageException(
            flag
                + " needs --prefix, without --backup-url. For a whole running store, use etcdctl snapshot save");
      }
    }
    if (url == null && prefix == null) {
      return new Invocation.ExportJob(
          Options.endpoint(Flags.readSubset(STORE, given, env)), file, at);
    }
    for (Flag flag : STORE) {
      if (given.flags().containsKey(flag.key())) {
        throw url == null
            ? new UsageException(
                "--prefix reads a running store, so use --endpoints instead of " + flag.dashed())
            : url.error(
                " and " + flag.dashed() + " cannot be used together: both specify the source");
      }
    }
    ArchiveConfig archive = url == null ? null : ArchiveOptions.archive(url, given, env);
    if (prefix == null) {
      return (Invocation.Job)
          progress -> ArchiveRestore.export(requireNonNull(archive), at, file, progress);
    }
    ByteString keys = SyncOptions.prefix("--prefix", prefix);
    PrefixSource from =
        archive == null
            ? new PrefixSource.Server(RemoteOptions.servers(given, env), at)
            : new PrefixSource.Archive(archive, at);
    return (Invocation.Job) progress -> OpenSource.export(from, keys, file, progress);
  }

  private static Endpoint endpoint(String label, String url, Map<String, String> env)
      throws UsageException {
    return endpoint(label, url, (text, dir) -> Endpoint.parse(text, dir, Map.of(), env));
  }

  private static Endpoint endpoint(
      String label, String url, BiFunction<String, Path, Endpoint> parser) throws UsageException {
    if (!url.contains("://")) {
      throw new UsageException(
          label + " must be a URL such as sqlite:///path or postgres://user@host/database");
    }
    try {
      return parser.apply(url, Path.of("."));
    } catch (IllegalArgumentException e) {
      throw new UsageException(label + ": " + e.getMessage());
    }
  }

  /** Parses the URL of a running etcd. */
  private static URI url(String from) throws UsageException {
    URI uri;
    try {
      uri = new URI(from);
    } catch (URISyntaxException e) {
      throw new UsageException("--from is not a URL such as http://127.0.0.1:2379");
    }
    if (HostPort.find(uri) == null || from.contains("@") || !uri.getPath().matches("/?")) {
      throw new UsageException(
          "--from must have the form http://127.0.0.1:2379, without a path or a user; set"
              + " the user with --user");
    }
    return uri;
  }

  private static LiveSource source(String from, Arguments given, Map<String, String> env)
      throws UsageException {
    String user = CommandFlag.USER.text(given);
    return server(
        from,
        given,
        new TlsFlags(CommandFlag.CACERT, CommandFlag.CERT, CommandFlag.KEY),
        user == null ? env.get(USER_VARIABLE) : user,
        Objects.requireNonNullElse(CommandFlag.PREFIX.text(given), ""));
  }

  /** The flags with the TLS files for the server in --from. */
  record TlsFlags(CommandFlag caCert, CommandFlag cert, CommandFlag key) {}

  static LiveSource server(
      String from, Arguments given, TlsFlags tls, @Nullable String user, String prefix)
      throws UsageException {
    if (tls.cert.isIn(given) != tls.key.isIn(given)) {
      throw new UsageException(tls.cert + " and " + tls.key + " must be used together");
    }
    URI uri = UnixSockets.isUrl(from) ? URI.create(from) : url(from);
    if (uri.getScheme().equals("http") && (tls.caCert.isIn(given) || tls.cert.isIn(given))) {
      throw new UsageException(tls.caCert + " and " + tls.cert + " need an https:// URL in --from");
    }
    return new LiveSource(
        uri,
        tls.caCert.path(given),
        tls.cert.path(given),
        tls.key.path(given),
        user,
        ByteString.copyFromUtf8(prefix));
  }
}
