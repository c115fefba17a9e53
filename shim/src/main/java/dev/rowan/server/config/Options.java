package dev.rowan.server.config;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.HostPort;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.endpoint.KineEndpoint;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.net.grpc.Keepalive;
import dev.rowan.net.grpc.Limits;
import dev.rowan.server.config.ServerConfig.Addresses;
import dev.rowan.server.config.ServerConfig.Http;
import dev.rowan.server.config.ServerConfig.Timing;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.access.RequestChecks;
import dev.rowan.store.model.FailoverConfig;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.HistoryExclusions;
import dev.rowan.store.model.Retention;
import dev.rowan.telemetry.logging.LogConfig;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link ServerConfig} from the flags. Rejects out-of-range values and contradictory
 * flags.
 */
public final class Options {

  /** etcd's minimum for --watch-progress-notify-interval. */
  private static final Duration PROGRESS_INTERVAL_MIN = Duration.ofMillis(100);

  /** etcd's maximum for --election-timeout. */
  private static final Duration ELECTION_TIMEOUT_MAX = Duration.ofSeconds(50);

  private static final int HEARTBEATS_PER_ELECTION_MIN = 5;

  /** The history quota that applies when --history-quota-bytes is 0 (2 GiB). */
  private static final long DEFAULT_HISTORY_QUOTA_BYTES = 2L << 30;

  /**
   * The minimum auto-compaction period. With a shorter one, the store would do nothing but compact.
   */
  private static final Duration RETENTION_MIN = Duration.ofMillis(100);

  /** etcd's default for --initial-advertise-peer-urls. */
  private static final String DEFAULT_PEER_URL = "http://localhost:2380";

  private static final Pattern ORIGIN = Pattern.compile("https?://[^/\\s]+");
  private static final Pattern HOST = Pattern.compile("[^/\\s]+");

  private final Flags flags;

  private Options(Flags flags) {
    this.flags = flags;
  }

  /**
   * Reads the server's options.
   *
   * @param connection options to add to the database URL unless it already contains them
   * @param terminal whether standard error is a terminal, which determines the default log format
   */
  public static ServerConfig server(Flags flags, Map<String, String> connection, boolean terminal)
      throws UsageException {
    return new Options(flags).config(endpoint(flags, connection), terminal);
  }

  private ServerConfig config(Endpoint endpoint, boolean terminal) throws UsageException {
    Addresses addresses = addresses();
    Limits limits = limits();
    Timing timing = timing();
    DeferredQuorum.ConfigReader members =
        restored -> quorum(endpoint, addresses, limits, timing, restored);
    boolean deferred = QuorumOptions.mayBeRestored(endpoint);
    QuorumConfig quorum = deferred ? null : members.read(0);
    ServerConfig.Auth auth = AuthOptions.read(flags);
    return new ServerConfig(
        flags.switches(),
        flags.get(Flag.NAME).text(),
        endpoint,
        stateDir(flags, endpoint),
        store(timing, limits, auth),
        addresses,
        TlsOptions.read(flags, addresses, certificates(endpoint)),
        limits,
        keepalive(),
        timing,
        auth,
        logging(flags, terminal),
        TracingOptions.read(flags),
        http(),
        new ServerConfig.Monitoring(
            flags.get(Flag.METRICS).word().equals("extensive"),
            flags.get(Flag.WARNING_UNARY_REQUEST_DURATION).duration(),
            flags.get(Flag.WARNING_APPLY_DURATION).duration()),
        quorum,
        deferred ? new DeferredQuorum(flags, members) : null,
        MirrorOptions.read(flags, addresses),
        BackupOptions.read(flags, endpoint),
        BackupOptions.isOff(flags),
        new ServerConfig.Kine(kine(endpoint), false));
  }

  private @Nullable QuorumConfig quorum(
      Endpoint endpoint, Addresses addresses, Limits limits, Timing timing, int restoredMembers)
      throws UsageException {
    QuorumConfig quorum =
        QuorumOptions.read(flags, endpoint, addresses, limits, timing, restoredMembers);
    if (quorum != null && flags.has(Flag.FOLLOW)) {
      throw flags.contradiction(
          Flag.FOLLOW,
          Flag.INITIAL_CLUSTER,
          " cannot be used together. Mirror the source with a single server, run rowan "
              + "switch, and then replace --follow with --initial-cluster");
    }
    FlagValue restore = flags.get(Flag.RESTORE_IF_EMPTY);
    if (quorum != null && restore.bool()) {
      throw restore.error(
          " cannot be used in a quorum: an empty member cannot distinguish the loss of "
              + "the other members from a network partition. Remove it, and use rowan restore "
              + "if all members are lost");
    }
    for (Flag flag : List.of(Flag.STATE_DIR, Flag.ON_LOST_WRITES, Flag.FAILOVER_REPLAY)) {
      if (quorum != null && flags.given(flag) != null) {
        flags.note("this flag has no effect in a quorum", flags.get(flag));
      }
    }
    return quorum;
  }

  private StoreConfig store(Timing timing, Limits limits, ServerConfig.Auth auth)
      throws UsageException {
    return new StoreConfig(
        timing.requestTimeout(),
        timing.electionTimeout(),
        flags.get(Flag.WATCH_PROGRESS_NOTIFY_INTERVAL).duration(),
        AuthOptions.simpleTokenTtl(flags),
        auth.jwt(),
        new RequestChecks(
            limits.txnOpsMax(), limits.requestBytesMax(), timing.leaseTtlMin().toSeconds()),
        flags.get(Flag.QUOTA_BACKEND_BYTES).number(),
        quotaPolicy(),
        new StoreConfig.Compaction(
            retention(),
            flags.get(Flag.COMPACTION_BATCH_LIMIT).count(),
            flags.get(Flag.COMPACTION_SLEEP_INTERVAL).duration()),
        history(),
        FailoverConfig.DEFAULTS.with(
            flags.get(Flag.ON_LOST_WRITES).word().equals("stop"),
            flags.get(Flag.FAILOVER_REPLAY).bool()));
  }

  /**
   * Returns the location where kine would store its data, given the same --endpoint. If only
   * --data-dir is set, kine's file is expected in that directory, because it may be K3s's database
   * directory.
   */
  private Endpoint kine(Endpoint endpoint) throws UsageException {
    if (flags.given(Flag.ENDPOINT) != null) {
      return KineEndpoint.of(flags.get(Flag.ENDPOINT).text(), endpoint);
    }
    Path file = KineFlags.DEFAULT_FILE;
    return new Endpoint.Sqlite(
        flags.given(Flag.DATA_DIR) == null ? file : dataDir(flags).resolve(file.getFileName()));
  }

  /** Returns the store's location, from --endpoint if it is set and from --data-dir otherwise. */
  public static Endpoint endpoint(Flags flags) throws UsageException {
    return endpoint(flags, Map.of());
  }

  private static Endpoint endpoint(Flags flags, Map<String, String> connection)
      throws UsageException {
    FlagValue endpoint = flags.given(Flag.ENDPOINT);
    if (endpoint != null && flags.given(Flag.DATA_DIR) != null) {
      throw flags.contradiction(
          Flag.ENDPOINT,
          Flag.DATA_DIR,
          " cannot be used together: both specify the location of the data");
    }
    Path dataDir = dataDir(flags);
    try {
      return Endpoint.parse(
          endpoint == null ? "" : endpoint.text(), dataDir, connection, flags.env);
    } catch (IllegalArgumentException e) {
      throw flags.get(Flag.ENDPOINT).error(": " + e.getMessage());
    }
  }

  /**
   * Returns the directory for the file that records which store was last served. Null means the
   * directory of the SQLite file.
   */
  public static @Nullable Path stateDir(Flags flags, Endpoint endpoint) throws UsageException {
    FlagValue given = flags.given(Flag.STATE_DIR);
    if (given != null) {
      return given.path();
    }
    return endpoint instanceof Endpoint.Sqlite ? null : dataDir(flags);
  }

  private static Path dataDir(Flags flags) throws UsageException {
    FlagValue dataDir = flags.given(Flag.DATA_DIR);
    return dataDir != null
        ? dataDir.path()
        : FlagValue.path(Flag.DATA_DIR.dashed(), flags.get(Flag.NAME).text() + ".rowan");
  }

  /** Returns the directory for a self-signed certificate, which is next to the data, as in etcd. */
  private Path certificates(Endpoint endpoint) throws UsageException {
    Path directory =
        endpoint instanceof Endpoint.Sqlite sqlite
            ? sqlite.file().toAbsolutePath().getParent()
            : dataDir(flags);
    return Path.of(String.valueOf(directory), "fixtures", "client");
  }

  private Addresses addresses() throws UsageException {
    List<URI> listen = urls(Flag.LISTEN_CLIENT_URLS);
    List<URI> http = urls(Flag.LISTEN_CLIENT_HTTP_URLS);
    for (URI url : http) {
      if (url.getPort() != 0 && listen.stream().anyMatch(other -> isSameAddress(url, other))) {
        throw flags.contradiction(
            Flag.LISTEN_CLIENT_HTTP_URLS,
            Flag.LISTEN_CLIENT_URLS,
            " must differ: both have " + url);
      }
    }
    List<URI> metrics = urls(Flag.LISTEN_METRICS_URLS);
    List<URI> advertise =
        flags.given(Flag.ADVERTISE_CLIENT_URLS) == null
            ? List.of()
            : urls(Flag.ADVERTISE_CLIENT_URLS);
    FlagValue listenFlag = flags.get(Flag.LISTEN_CLIENT_URLS);
    if (listen.isEmpty()) {
      throw listenFlag.malformed();
    }
    if (advertise.isEmpty() && listen.stream().anyMatch(Options::isWildcard)) {
      flags.note(
          "--advertise-client-urls is not set: clients cannot use the address in member lists",
          listenFlag);
    }
    FlagValue peers = flags.given(Flag.INITIAL_ADVERTISE_PEER_URLS);
    return new Addresses(
        listen,
        http,
        advertise,
        metrics,
        peers == null || peers.names().isEmpty() ? List.of(DEFAULT_PEER_URL) : peers.names());
  }

  private static boolean isSameAddress(URI one, URI other) {
    return one.getRawSchemeSpecificPart().equals(other.getRawSchemeSpecificPart());
  }

  private Http http() throws UsageException {
    if (flags.get(Flag.ENABLE_CONSOLE).bool() && !flags.get(Flag.ENABLE_GRPC_GATEWAY).bool()) {
      throw flags
          .get(Flag.ENABLE_CONSOLE)
          .error(
              " needs the JSON gateway, which "
                  + flags.get(Flag.ENABLE_GRPC_GATEWAY).label()
                  + " switches off. Remove one of the two");
    }
    Set<String> origins = names(Flag.CORS, ORIGIN);
    if (origins.contains("*")) {
      flags.note(
          "any website can use the store through a visitor's browser: list the origins instead",
          flags.get(Flag.CORS));
    }
    FlagValue prefixes = flags.given(Flag.METRICS_KEY_PREFIXES);
    return new Http(
        origins, names(Flag.HOST_WHITELIST, HOST), prefixes == null ? null : prefixes.names());
  }

  /** Reads a list of names, each of which must match the pattern or be {@code *}. */
  private Set<String> names(Flag flag, Pattern form) throws UsageException {
    FlagValue value = flags.get(flag);
    Set<String> names = new LinkedHashSet<>(value.list());
    for (String name : names) {
      if (!name.equals("*") && !form.matcher(name).matches()) {
        throw value.malformed();
      }
    }
    return names;
  }

  private static boolean isWildcard(URI url) {
    return List.of("0.0.0.0", "[::]").contains(String.valueOf(url.getHost()));
  }

  private List<URI> urls(Flag flag) throws UsageException {
    FlagValue value = flags.get(flag);
    List<URI> urls = new ArrayList<>();
    for (String part : value.list()) {
      urls.add(url(value, part));
    }
    return urls;
  }

  private static URI url(FlagValue value, String text) throws UsageException {
    URI url;
    try {
      url = new URI(text);
    } catch (URISyntaxException e) {
      throw value.malformed();
    }
    String scheme = String.valueOf(url.getScheme());
    if (scheme.equals("unix") || scheme.equals("unixs")) {
      if (url.isOpaque() || url.getQuery() != null || url.getFragment() != null) {
        throw value.malformed();
      }
      return url;
    }
    boolean http = scheme.equals("http") || scheme.equals("https");
    String path = url.getRawPath();
    boolean bare = path == null || path.isEmpty() || path.equals("/");
    HostPort address = HostPort.find(url);
    boolean located = address != null && address.port() >= 0;
    if (!http || !located || !bare) {
      throw value.malformed();
    }
    return url;
  }

  private Limits limits() throws UsageException {
    return new Limits(
        flags.get(Flag.MAX_TXN_OPS).count(),
        flags.get(Flag.MAX_REQUEST_BYTES).count(),
        flags.get(Flag.MAX_CONCURRENT_STREAMS).count());
  }

  private Keepalive keepalive() throws UsageException {
    return new Keepalive(
        flags.get(Flag.GRPC_KEEPALIVE_MIN_TIME).duration(),
        flags.get(Flag.GRPC_KEEPALIVE_INTERVAL).duration(),
        flags.get(Flag.GRPC_KEEPALIVE_TIMEOUT).duration());
  }

  private Timing timing() throws UsageException {
    FlagValue electionFlag = flags.get(Flag.ELECTION_TIMEOUT);
    FlagValue heartbeatFlag = flags.get(Flag.HEARTBEAT_INTERVAL);
    FlagValue progressFlag = flags.get(Flag.WATCH_PROGRESS_NOTIFY_INTERVAL);
    Duration heartbeat = Duration.ofMillis(heartbeatFlag.number());
    Duration election = Duration.ofMillis(electionFlag.number());
    if (election.compareTo(heartbeat.multipliedBy(HEARTBEATS_PER_ELECTION_MIN)) < 0) {
      throw electionFlag.error(" must be at least 5 times " + heartbeatFlag.label());
    }
    if (election.compareTo(ELECTION_TIMEOUT_MAX) > 0) {
      throw electionFlag.error(" must be at most 50000 ms");
    }
    if (progressFlag.duration().compareTo(PROGRESS_INTERVAL_MIN) < 0) {
      throw progressFlag.error(" must be at least 100ms");
    }
    return new Timing(heartbeat, election);
  }

  private StoreConfig.QuotaPolicy quotaPolicy() throws UsageException {
    boolean fair = flags.get(Flag.QUOTA_POLICY).word().equals("fair");
    FlagValue given = flags.get(Flag.QUOTA_LIMITS);
    Map<ByteString, Long> limits = new LinkedHashMap<>();
    given.sizes().forEach((prefix, bytes) -> limits.put(ByteString.copyFromUtf8(prefix), bytes));
    if (!fair && !limits.isEmpty()) {
      throw given.error(" needs --quota-policy fair");
    }
    return new StoreConfig.QuotaPolicy(fair, limits);
  }

  private @Nullable HistoryConfig history() throws UsageException {
    Duration retention = flags.get(Flag.HISTORY_RETENTION).duration();
    if (retention.isZero()) {
      for (Flag flag : List.of(Flag.HISTORY_QUOTA_BYTES, Flag.HISTORY_EXCLUDE)) {
        if (flags.given(flag) != null) {
          flags.note("this flag has no effect without --history-retention", flags.get(flag));
        }
      }
      return null;
    }
    long quota = flags.get(Flag.HISTORY_QUOTA_BYTES).number();
    return new HistoryConfig(
        retention,
        quota == 0 ? DEFAULT_HISTORY_QUOTA_BYTES : quota < 0 ? Long.MAX_VALUE : quota,
        new HistoryExclusions(
            flags.get(Flag.HISTORY_EXCLUDE).names().stream()
                .map(ByteString::copyFromUtf8)
                .toList()));
  }

  /**
   * Reads the auto-compaction retention. A number without a unit means hours or revisions,
   * depending on the mode (CFG-3).
   */
  private Retention retention() throws UsageException {
    boolean revisions = flags.get(Flag.AUTO_COMPACTION_MODE).word().equals("revision");
    FlagValue kept = flags.get(Flag.AUTO_COMPACTION_RETENTION);
    boolean bare = kept.text().matches("\\d+");
    try {
      if (revisions && bare) {
        long number = Long.parseLong(kept.text());
        return number == 0 ? new Retention.Everything() : new Retention.Revisions(number);
      }
      Duration period = GoDuration.parse(bare ? kept.text() + "h" : kept.text());
      if (period.isZero()) {
        return new Retention.Everything();
      }
      if (!revisions && period.compareTo(RETENTION_MIN) >= 0) {
        return new Retention.Period(period);
      }
    } catch (IllegalArgumentException e) {
      // An invalid value is rejected below, in the same way as a period that is too short.
    }
    throw kept.malformed();
  }

  /**
   * Reads the log level, format and outputs.
   *
   * @param terminal whether standard error is a terminal, which determines the default format
   */
  private static LogConfig logging(Flags flags, boolean terminal) throws UsageException {
    FlagValue level = flags.get(Flag.LOG_LEVEL);
    LogConfig.Level least;
    try {
      least = LogConfig.Level.valueOf(level.text().toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw level.malformed();
    }
    List<String> outputs = logOutputs(flags);
    FlagValue format = flags.given(Flag.LOG_FORMAT);
    boolean json =
        format == null
            ? !terminal || !outputs.equals(List.of("stderr"))
            : format.word().equals("json");
    return new LogConfig(least, json, outputs);
  }

  private static List<String> logOutputs(Flags flags) throws UsageException {
    FlagValue value = flags.get(Flag.LOG_OUTPUTS);
    List<String> outputs = value.list();
    if (outputs.isEmpty() || outputs.contains("")) {
      throw value.malformed();
    }
    if (outputs.contains("systemd/journal")) {
      throw value.error(": systemd/journal is not supported; use stderr, systemd collects it");
    }
    return outputs.stream()
        .map(output -> output.equals("default") ? "stderr" : output)
        .distinct()
        .toList();
  }
}
