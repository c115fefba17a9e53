package dev.rowan.cli;

import dev.rowan.base.etcd.Version;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.endpoint.KineEndpoint;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.FlagType;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.GoDuration;
import dev.rowan.server.config.KineFlags;
import dev.rowan.server.config.UsageException;
import dev.rowan.support.Memory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Parses the command line of {@code rowan kine}, translating kine's flags and environment variables
 * into the server's flags. The server's remaining flags are set through the {@code ETCD_…}
 * variables.
 */
final class KineOptions {

  private static final String VARIABLE = "KINE_";

  private static final Set<String> NO_ENDPOINT = Set.of("", "sqlite", "sqlite://");

  /** The server's environment variables that specify the location of the store. */
  private static final List<String> LOCATION_VARIABLES =
      List.of("ROWAN_ENDPOINT", "ETCD_ENDPOINT", "ETCD_DATA_DIR");

  /** The flags that kine doesn't read from environment variables. */
  private static final Set<String> WITHOUT_VARIABLE = Set.of("help", "version");

  private static final Set<String> REFUSED = Set.of("identity-provider");

  /**
   * The default request size limit, which is the largest request that kube-apiserver accepts.
   * etcd's default of 1.5 MiB isn't used, because kine accepts larger requests.
   */
  private static final int REQUEST_BYTES_MAX = 3 << 20;

  /** The server's flags that its refusals to start recommend. */
  private static final List<Flag> REMEDIES =
      List.of(Flag.BEGIN_EMPTY, Flag.RESTORE_IF_EMPTY, Flag.IGNORE_NEWER_SOURCE);

  private static final String HELP =
      """
      Usage: rowan kine [flags]

      Starts the server with kine's flags, as a replacement for kine. Each flag can also be set as an
      environment variable: --listen-address as KINE_LISTEN_ADDRESS. Set the server's other flags as
      variables: --quota-backend-bytes as ETCD_QUOTA_BACKEND_BYTES (rowan help flags lists them).

        --endpoint <URL>
            URL of the database. Default: sqlite://./db/state.db.
        --ca-file, --cert-file, --key-file <path>
            CA certificates, client certificate and key for the connection to the database.
        --skip-verify
            Encrypt the connection to the database, but do not verify the server.
        --datastore-max-open-connections <number>
            Maximum number of connections to the database, at least 2. Default: 0, no limit.
        --listen-address <address>
            Address for clients: host:port or unix://path. Default: 127.0.0.1:2379, or 0.0.0.0:2379
            with --trusted-ca-file.
        --server-cert-file, --server-key-file <path>
            Server certificate and key. With them, clients must use TLS.
        --trusted-ca-file <path>
            CA certificates (PEM). Clients must then present a certificate that one of them issued.
        --metrics-bind-address <address>
            Additional address for /metrics; 0 for none. Default: :8080.
        --metrics-ignore-tls-config
            Serve /metrics at that address without TLS.
        --compact-interval <duration>
            If above 0, compact every five minutes. Default: 0.
        --compact-min-retain <number>
            Number of revisions that --compact-interval retains. Default: 1000.
        --compact-batch-size <number>
            Maximum number of revisions deleted in one step of a compaction. Default: 1000.
        --watch-progress-notify-interval <duration>
            Interval between progress notifications. Default: 5s.
        --log-format <plain|json>
            Format of log lines. Default: plain.
        --begin-empty, --restore-if-empty, --ignore-newer-source
            As for the server.
        --debug
            Log debug messages too.
        --version
            Print the version and exit.
        --help
            Print this help and exit.
      """;

  private final Arguments given;

  /** The server flags that have been translated from kine's flags, keyed by name. */
  private final Map<String, FlagValue> translated = new HashMap<>();

  /** The names of the SQLite connection parameters that were removed from the endpoint URL. */
  private final List<String> ignoredOptions = new ArrayList<>();

  private boolean loopbackByDefault;

  private KineOptions(Arguments given) {
    this.given = given;
  }

  /** Parses the arguments after {@code kine}. */
  static Invocation parse(List<String> args, Map<String, String> env, boolean terminal)
      throws UsageException {
    Map<String, FlagValue> given = Arguments.flags(args, (name, _) -> type(name));
    variables(env).forEach(given::putIfAbsent);
    return new KineOptions(new Arguments(given, List.of())).invocation(env, terminal);
  }

  /**
   * Refuses to create a new data directory if kine's environment variables are set, because the
   * variables suggest that existing data is stored elsewhere.
   */
  static void reject(Flags flags, Map<String, String> env) throws UsageException {
    for (String variable : List.of("KINE_ENDPOINT", "KINE_LISTEN_ADDRESS")) {
      if (!env.getOrDefault(variable, "").isEmpty()
          && flags.given(Flag.ENDPOINT) == null
          && flags.given(Flag.DATA_DIR) == null) {
        throw new UsageException(
            variable
                + " is a kine variable: run rowan kine. To ignore it, set --data-dir or "
                + "--endpoint");
      }
    }
  }

  private static FlagType type(String name) throws UsageException {
    if (KineFlags.SWITCHES.contains(name)
        || name.equals("v")
        || REMEDIES.stream().anyMatch(flag -> flag.key().equals(name))) {
      return FlagType.BOOL;
    }
    if (KineFlags.VALUED.contains(name) || KineFlags.IGNORED.contains(name)) {
      return FlagType.ANY;
    }
    throw unsupported(name);
  }

  private static UsageException unsupported(String name) {
    return new UsageException(
        "--" + name + " is unknown or not supported by this version of Rowan");
  }

  private static Map<String, FlagValue> variables(Map<String, String> env) throws UsageException {
    Map<String, FlagValue> given = new HashMap<>();
    for (Map.Entry<String, String> variable : env.entrySet()) {
      if (variable.getKey().startsWith(VARIABLE) && !variable.getValue().isEmpty()) {
        String name = variable.getKey().substring(VARIABLE.length());
        String flag = name.toLowerCase(Locale.ROOT).replace('_', '-');
        // Unknown variables are ignored, because Kubernetes sets variables such as
        // KINE_SERVICE_HOST if a Service is named kine.
        boolean known = KineFlags.isKnown(flag) && !WITHOUT_VARIABLE.contains(flag);
        if (known || REFUSED.contains(flag)) {
          given.put(flag, new FlagValue(type(flag), variable.getValue(), "--" + flag));
        }
      }
    }
    return given;
  }

  private Invocation invocation(Map<String, String> env, boolean terminal) throws UsageException {
    if (given.isOn("help")) {
      return new Invocation.Print(HELP);
    }
    if (given.isOn("version") || given.isOn("v")) {
      return new Invocation.Print(Version.text());
    }
    if (given.isOn(KineFlags.PROFILING)) {
      throw unsupported(KineFlags.PROFILING);
    }
    listen(env);
    log();
    compact();
    store(env);
    limitRequests(env);
    for (Flag flag : REMEDIES) {
      if (given.flags().containsKey(flag.key())) {
        put(flag, flag.key(), Boolean.toString(given.isOn(flag.key())));
      }
    }
    Flags flags = Flags.read(translated, env);
    // The quota policy defaults to "fair" because kine has no NOSPACE alarm, so its users wouldn't
    // know how to recover from one.
    flags.defaultTo(Flag.QUOTA_POLICY, "fair");
    if (loopbackByDefault) {
      flags.note(
          "only this host can connect, because clients need no certificate. To serve other hosts"
              + " or containers, set --listen-address, or require certificates with --trusted-ca-file",
          flags.get(Flag.LISTEN_CLIENT_URLS));
    }
    for (String option : ignoredOptions) {
      flags.note(
          "the endpoint's option " + option + " has no effect in Rowan",
          value("endpoint", FlagType.ANY, ""));
    }
    for (String name : given.flags().keySet()) {
      if (KineFlags.IGNORED.contains(name)) {
        flags.recordIgnored(value(name, FlagType.ANY, ""));
      }
    }
    FlagValue endpoint = flags.get(Flag.ENDPOINT);
    // kine's flags don't apply to an endpoint that comes from a configuration file.
    boolean own = endpoint.equals(translated.get(Flag.ENDPOINT.key()));
    boolean remote = own && !endpoint.text().startsWith("sqlite:");
    FlagValue connections = value(KineFlags.CONNECTIONS, FlagType.ANY, "");
    if (!remote && given.flags().containsKey(KineFlags.CONNECTIONS)) {
      flags.recordIgnored(connections);
    } else if (connectionsMax() == 1) {
      flags.note("Rowan needs two connections to the database, and may open both", connections);
    }
    Invocation server = CommandLine.server(flags, remote ? connection() : Map.of(), terminal);
    if (!(server instanceof Invocation.Serve(var config, var notes))) {
      return server;
    }
    // If no endpoint is given, kine's data is in kine's default file, regardless of where Rowan's
    // store is.
    Endpoint kine =
        flags.given(Flag.ENDPOINT) == null
            ? new Endpoint.Sqlite(KineFlags.DEFAULT_FILE)
            : KineEndpoint.of(endpoint.text(), config.endpoint());
    return new Invocation.Serve(config.replacingKine(kine), notes);
  }

  /** Returns the value of a kine flag, or the given default if the flag isn't set. */
  private FlagValue value(String name, FlagType type, String fallback) {
    FlagValue value = given.flags().get(name);
    return new FlagValue(type, value == null ? fallback : value.text(), "--" + name);
  }

  private String text(String name) {
    return value(name, FlagType.ANY, "").text();
  }

  /**
   * Sets a server flag. The name of the corresponding kine flag is stored with the value, for use
   * in error messages.
   */
  private void put(Flag flag, String name, String text) {
    translated.put(flag.key(), new FlagValue(flag.type, text, "--" + name));
  }

  private void listen(Map<String, String> env) throws UsageException {
    String certificate = text("server-cert-file");
    boolean tls = !certificate.isEmpty();
    if (tls == text("server-key-file").isEmpty()) {
      throw new UsageException("--server-cert-file and --server-key-file must be used together");
    }
    if (tls) {
      put(Flag.CERT_FILE, "server-cert-file", certificate);
      put(Flag.KEY_FILE, "server-key-file", text("server-key-file"));
    }
    String authorities = text("trusted-ca-file");
    if (!authorities.isEmpty()) {
      if (!tls) {
        throw new UsageException(
            "--trusted-ca-file needs --server-cert-file and --server-key-file, because clients can"
                + " present a certificate only over TLS");
      }
      put(Flag.TRUSTED_CA_FILE, "trusted-ca-file", authorities);
    }
    boolean closed = !(authorities + env.getOrDefault("ETCD_TRUSTED_CA_FILE", "")).isEmpty();
    loopbackByDefault = !closed && !given.flags().containsKey("listen-address");
    FlagValue clients =
        value("listen-address", FlagType.ADDRESS, closed ? "0.0.0.0:2379" : "127.0.0.1:2379");
    put(Flag.LISTEN_CLIENT_URLS, "listen-address", url(clients, tls));
    FlagValue metrics = value("metrics-bind-address", FlagType.ADDRESS, ":8080");
    if (!metrics.text().equals("0")) {
      boolean secure = tls && !given.isOn("metrics-ignore-tls-config");
      put(Flag.LISTEN_METRICS_URLS, "metrics-bind-address", url(metrics, secure));
    }
  }

  /** Converts a Go-style listen address to a URL. */
  private static String url(FlagValue flag, boolean tls) throws UsageException {
    String address = flag.text();
    int scheme = address.indexOf("://");
    String location = scheme < 0 ? address : address.substring(scheme + "://".length());
    if (address.startsWith("unix://")) {
      return (tls ? "unixs://" : "unix://") + location;
    }
    int colon = location.lastIndexOf(':');
    if (colon < 0 || !location.substring(colon + 1).matches("[0-9]{1,5}")) {
      throw flag.error(": \"" + address + "\" is not host:port");
    }
    return (tls ? "https://" : "http://") + (colon == 0 ? "0.0.0.0" : "") + location;
  }

  private void log() throws UsageException {
    String format = value("log-format", FlagType.KINE_LINES, "plain").word();
    put(Flag.LOG_FORMAT, "log-format", format.equals("plain") ? "console" : format);
    if (given.isOn("debug")) {
      put(Flag.LOG_LEVEL, "debug", "debug");
    }
  }

  private void compact() throws UsageException {
    String progress = "watch-progress-notify-interval";
    put(Flag.WATCH_PROGRESS_NOTIFY_INTERVAL, progress, value(progress, FlagType.ANY, "5s").text());
    String batch = value("compact-batch-size", FlagType.ANY, "1000").text();
    put(Flag.COMPACTION_BATCH_LIMIT, "compact-batch-size", batch);
    FlagValue interval = value("compact-interval", FlagType.DURATION, "0");
    try {
      if (GoDuration.parse(interval.text()).isPositive()) {
        long kept = value("compact-min-retain", FlagType.WHOLE, "1000").number();
        put(Flag.AUTO_COMPACTION_MODE, "compact-interval", "revision");
        // The retention must be at least 1, because 0 would disable the server's automatic
        // compaction.
        String retention = Long.toString(Math.max(1, kept));
        put(Flag.AUTO_COMPACTION_RETENTION, "compact-min-retain", retention);
      }
    } catch (IllegalArgumentException e) {
      throw interval.malformed();
    }
  }

  private void store(Map<String, String> env) {
    String endpoint =
        KineEndpoint.withoutUnsupported(
            KineEndpoint.complete(text("endpoint")), ignoredOptions::add);
    if (!NO_ENDPOINT.contains(endpoint)) {
      put(Flag.ENDPOINT, "endpoint", endpoint);
    } else if (LOCATION_VARIABLES.stream()
        .noneMatch(variable -> specifiesLocation(variable, env.getOrDefault(variable, "")))) {
      put(Flag.ENDPOINT, "endpoint", "sqlite://" + KineFlags.DEFAULT_FILE);
    }
    // Instances that share a database need distinct names, and each pod has its own host name.
    String host = env.getOrDefault("HOSTNAME", "");
    if (!host.isEmpty() && !env.containsKey("ETCD_NAME")) {
      translated.put(Flag.NAME.key(), Flag.NAME.value(host, "HOSTNAME"));
    }
  }

  private void limitRequests(Map<String, String> env) {
    // With a very small heap, keep etcd's lower default limit, because the server would run out of
    // memory for the copies that it makes of a 3 MiB value.
    if (env.getOrDefault("ETCD_MAX_REQUEST_BYTES", "").isEmpty() && !Memory.isTinyHeap()) {
      put(
          Flag.MAX_REQUEST_BYTES,
          Flag.MAX_REQUEST_BYTES.key(),
          Integer.toString(REQUEST_BYTES_MAX));
    }
  }

  private static boolean specifiesLocation(String variable, String value) {
    boolean meantForClients = variable.equals("ETCD_ENDPOINT") && Flags.isClientAddress(value);
    return !value.isEmpty() && !meantForClients;
  }

  private long connectionsMax() throws UsageException {
    // In kine, a negative number also means no limit.
    return text(KineFlags.CONNECTIONS).startsWith("-")
        ? 0
        : value(KineFlags.CONNECTIONS, FlagType.WHOLE, "0").number();
  }

  /** Returns the connection options for the database URL, using PostgreSQL's option names. */
  private Map<String, String> connection() throws UsageException {
    Map<String, String> options = new HashMap<>();
    boolean unverified = given.isOn("skip-verify");
    options.put("sslcert", text("cert-file"));
    options.put("sslkey", text("key-file"));
    options.put("sslrootcert", unverified ? "" : text("ca-file"));
    options.values().removeIf(String::isEmpty);
    if (unverified || !options.isEmpty()) {
      options.put("sslmode", unverified ? "require" : "verify-full");
    }
    options.putAll(KineEndpoint.connections(connectionsMax()));
    options.putAll(KineEndpoint.OPTIONS);
    return options;
  }
}
