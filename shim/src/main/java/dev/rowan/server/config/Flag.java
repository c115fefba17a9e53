package dev.rowan.server.config;

import static dev.rowan.server.config.Flag.Group.*;
import static dev.rowan.server.config.Flag.Group.BACKUP;
import static dev.rowan.server.config.FlagType.*;
import static dev.rowan.server.config.FlagType.ARCHIVE;
import static dev.rowan.server.config.FlagType.S3_URL;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * All server flags: the ones that Rowan supports, and the remaining etcd flags, which it ignores or
 * rejects. The parser, {@code --help} and the documentation all use this table.
 */
public enum Flag {
  NAME(STORAGE, TEXT, "default", "Unique name of this process in member lists."),
  DATA_DIR(
      STORAGE,
      PATH,
      "${name}.rowan",
      "Directory of the SQLite database and of a quorum member's log."),
  ENDPOINT(
      STORAGE,
      DATABASE,
      "",
      "URL of the database: sqlite://, postgres://, mariadb:// or mysql://. Replaces --data-dir."),
  STATE_DIR(
      STORAGE,
      PATH,
      "the data directory",
      "Directory for the record that is used to detect lost writes at startup. Not needed"
          + " in a quorum."),
  ON_LOST_WRITES(
      STORAGE,
      LOSS_POLICY,
      "continue",
      "What to do if the database may have lost writes: raise the revision and continue, "
          + "or stop."),
  FAILOVER_REPLAY(
      STORAGE,
      BOOL,
      "true",
      "After a database failover, replay the recent writes that the database lost."),
  BEGIN_EMPTY(
      STORAGE,
      BOOL,
      "false",
      "Start with an empty store even if etcd or kine data exists, or a previous store "
          + "has disappeared."),
  IGNORE_NEWER_SOURCE(
      STORAGE, BOOL, "false", "Serve Rowan's store even if the etcd or kine data may be newer."),
  UNSAFE_NO_FSYNC(
      STORAGE,
      BOOL,
      "false",
      "With SQLite, do not wait for the disk. A power failure then loses data."),

  LISTEN_CLIENT_URLS(LISTENING, URLS, "http://127.0.0.1:2379", "URLs on which clients are served."),
  ADVERTISE_CLIENT_URLS(
      LISTENING, URLS, "the listen URLs", "URLs of this process in member lists."),
  LISTEN_CLIENT_HTTP_URLS(
      LISTENING, URLS, "", "Separate URLs for HTTP. The client URLs then serve only gRPC."),
  LISTEN_METRICS_URLS(
      LISTENING, URLS, "", "Additional URLs for /metrics, /health, /livez and /readyz."),
  METRICS(
      LISTENING,
      METRICS_EXTENT,
      "basic",
      "Level of detail of the metrics; extensive adds the histogram "
          + "grpc_server_handling_seconds."),
  METRICS_KEY_PREFIXES(
      LISTENING,
      PREFIXES,
      "the names of Kubernetes resources",
      "Key prefixes that /metrics may expose although clients must authenticate; * for all."),
  ENABLE_GRPC_GATEWAY(LISTENING, BOOL, "true", "Serve the JSON gateway, /v3/..., over HTTP."),
  ENABLE_CONSOLE(
      LISTENING,
      BOOL,
      "false",
      "Serve the console, a web page that shows the store, at /console/."),
  CORS(
      LISTENING,
      ORIGINS,
      "",
      "Origins of web pages that may use the API, besides the server's own; * for all."),
  HOST_WHITELIST(
      LISTENING,
      HOSTS,
      "",
      "Host names that HTTP requests without TLS may use; * for all. If unset, only browsers on loopback are restricted, to the server's own names."),
  GRPC_KEEPALIVE_MIN_TIME(
      LISTENING, DURATION, "5s", "Minimum interval that a client must leave between pings."),
  GRPC_KEEPALIVE_INTERVAL(
      LISTENING, DURATION, "2h", "Interval between pings to an idle client; 0 sends none."),
  GRPC_KEEPALIVE_TIMEOUT(
      LISTENING, DURATION, "20s", "Time after which an unanswered ping closes the connection."),
  SOCKET_REUSE_PORT(LISTENING, BOOL, "false", "Let other processes listen on the same ports."),

  CERT_FILE(TLS, PATH, "", "Server certificate (PEM). Rowan reloads it when it changes."),
  KEY_FILE(TLS, PATH, "", "Key of the certificate (PEM), without a password."),
  CLIENT_CERT_AUTH(TLS, BOOL, "false", "Require a client certificate. Needs --trusted-ca-file."),
  TRUSTED_CA_FILE(
      TLS,
      PATH,
      "",
      "CA certificates (PEM). Clients must then present a certificate that one of them issued."),
  CLIENT_CRL_FILE(TLS, PATH, "", "Revoked client certificates (DER or PEM)."),
  CLIENT_CERT_ALLOWED_HOSTNAME(
      TLS,
      NAMES,
      "",
      "Host names or addresses. A client certificate must be valid for one of them."),
  AUTO_TLS(TLS, BOOL, "false", "Create a self-signed certificate in the data directory."),
  SELF_SIGNED_CERT_VALIDITY(TLS, YEARS, "1", "Validity of the self-signed certificate in years."),
  TLS_MIN_VERSION(TLS, TLS_VERSION, "TLS1.2", "Lowest TLS version."),
  TLS_MAX_VERSION(TLS, TLS_VERSION, "TLS1.3", "Highest TLS version."),
  CIPHER_SUITES(
      TLS, SUITES, "", "Cipher suites for TLS 1.2 by their Go names, in order of preference."),

  INITIAL_CLUSTER(QUORUM, MEMBERS, "", "All members of a quorum. Makes this process a member."),
  INITIAL_CLUSTER_STATE(
      QUORUM,
      CLUSTER_STATE,
      "new",
      "new starts a quorum; existing joins one after 'etcdctl member add'; auto asks the other "
          + "members, and starts a quorum only if all of them are empty."),
  INITIAL_CLUSTER_TOKEN(
      QUORUM, TEXT, "etcd-cluster", "Distinguishes quorums that have the same URLs."),
  INITIAL_ADVERTISE_PEER_URLS(
      QUORUM,
      PEER_URLS,
      "those in --initial-cluster",
      "URLs at which the other members reach this one.",
      "http://localhost:2380"),
  LISTEN_PEER_URLS(
      QUORUM,
      LISTEN_PEER,
      "http://127.0.0.1:2380",
      "URLs on which this member listens for the others.",
      "http://localhost:2380"),
  FORCE_NEW_CLUSTER(
      QUORUM,
      BOOL,
      "false",
      "Continue as the only member after the other members are permanently lost."),
  STRICT_RECONFIG_CHECK(
      QUORUM, BOOL, "true", "Refuse membership changes that would cause a loss of quorum."),
  MAX_LEARNERS(QUORUM, WHOLE, "1", "Maximum number of learners."),
  SNAPSHOT_COUNT(
      QUORUM, WHOLE, "10000", "Number of log entries after which a member truncates its log."),
  SNAPSHOT_CATCHUP_ENTRIES(
      QUORUM,
      WHOLE,
      "5000",
      "Number of log entries that a member keeps for lagging members when it truncates "
          + "its log."),

  PEER_CERT_FILE(
      PEER_TLS, PATH, "", "Certificate of this member (PEM). Rowan reloads it when it changes."),
  PEER_KEY_FILE(PEER_TLS, PATH, "", "Key of the certificate (PEM), without a password."),
  PEER_CLIENT_CERT_FILE(
      PEER_TLS,
      PATH,
      "",
      "Certificate for outgoing connections to other members, if different from "
          + "--peer-cert-file."),
  PEER_CLIENT_KEY_FILE(PEER_TLS, PATH, "", "Key of the certificate in --peer-client-cert-file."),
  PEER_CLIENT_CERT_AUTH(
      PEER_TLS,
      BOOL,
      "false",
      "Require a certificate from other members. Needs --peer-trusted-ca-file."),
  PEER_TRUSTED_CA_FILE(
      PEER_TLS,
      PATH,
      "",
      "CA certificates (PEM). Members must then present a certificate that one of them issued."),
  PEER_CRL_FILE(PEER_TLS, PATH, "", "Revoked member certificates (DER or PEM)."),
  PEER_CERT_ALLOWED_CN(
      PEER_TLS, NAMES, "", "Common names. A member certificate must have one of them."),
  PEER_CERT_ALLOWED_HOSTNAME(
      PEER_TLS,
      NAMES,
      "",
      "Host names or addresses. A member certificate must be valid for one of them."),
  PEER_SKIP_CLIENT_SAN_VERIFICATION(
      PEER_TLS,
      BOOL,
      "",
      "Accept any member certificate from any address. If unset, this applies only to "
          + "certificates for a member's host."),
  PEER_AUTO_TLS(
      PEER_TLS,
      BOOL,
      "false",
      "Create a self-signed certificate. It encrypts traffic, but does not authenticate "
          + "members."),

  MAX_TXN_OPS(LIMITS, COUNT, "128", "Maximum number of operations in one transaction."),
  MAX_REQUEST_BYTES(LIMITS, BYTES, "1572864", "Maximum size of one request."),
  MAX_CONCURRENT_STREAMS(
      LIMITS, STREAMS, "4294967295", "Maximum number of concurrent calls on one connection."),

  QUOTA_BACKEND_BYTES(
      LIMITS,
      QUOTA,
      "0",
      "Store size above which puts are refused; 0 means 2 GiB, a negative number no limit."),
  QUOTA_POLICY(
      LIMITS,
      FlagType.QUOTA_POLICY,
      "alarm",
      "What happens near the quota: alarm refuses all puts until an operator acts, as etcd does;"
          + " fair refuses only the keys that fill the store, and compacts early."),
  QUOTA_LIMITS(
      LIMITS,
      PREFIX_SIZES,
      "",
      "Size limits for key prefixes, including old revisions. Needs --quota-policy fair."),

  HEARTBEAT_INTERVAL(
      LEASES_AND_WATCHES,
      MILLIS,
      "100",
      "Milliseconds between the leader's heartbeats; at most a fifth of --election-timeout."),
  ELECTION_TIMEOUT(
      LEASES_AND_WATCHES,
      MILLIS,
      "1000",
      "Milliseconds without a heartbeat after which a quorum elects a leader. Also sets "
          + "the minimum lease TTL (1.5 times this) and the request timeout (5 s plus twice "
          + "this)."),
  WATCH_PROGRESS_NOTIFY_INTERVAL(
      LEASES_AND_WATCHES, DURATION, "10m", "Interval between progress notifications."),

  AUTO_COMPACTION_MODE(
      COMPACTION,
      COMPACTION_MODE,
      "periodic",
      "Whether --auto-compaction-retention is a time or a number of revisions."),
  AUTO_COMPACTION_RETENTION(
      COMPACTION,
      RETENTION,
      "0",
      "Old revisions to keep: hours, a duration, or a number of revisions; 0 keeps all."),
  COMPACTION_BATCH_LIMIT(
      COMPACTION,
      COUNT,
      "1000",
      "Maximum number of rows deleted in one step of a compaction. Values above 1000 are "
          + "treated as 1000."),
  COMPACTION_SLEEP_INTERVAL(
      COMPACTION, DURATION, "10ms", "Minimum pause between two steps of a compaction."),

  HISTORY_RETENTION(
      HISTORY,
      DURATION,
      "0s",
      "How long to retain compacted revisions, such as 7d; 0s retains nothing."),
  HISTORY_QUOTA_BYTES(
      HISTORY,
      QUOTA,
      "0",
      "Size above which the oldest history is deleted; 0 means 2 GiB, a negative number no limit."),
  HISTORY_EXCLUDE(
      HISTORY,
      PREFIXES,
      "*/events/,*/leases/,*/masterleases/,*/peerserverleases/",
      "Prefixes of keys whose history is not kept; */ stands for each cluster's prefix."),

  BACKUP_URL(
      BACKUP,
      ARCHIVE,
      "",
      "Archive every change to s3://bucket/prefix or file:///directory; off discontinues "
          + "an existing backup."),
  BACKUP_INTERVAL(
      BACKUP,
      DURATION,
      "10s",
      "Time between uploads. A disk failure loses the writes of one interval plus one "
          + "upload."),
  BACKUP_RETENTION(BACKUP, DURATION, "7d", "How far back the archive can be restored."),
  RESTORE_IF_EMPTY(
      BACKUP, BOOL, "false", "If the store is empty, restore it from the archive before serving."),
  BACKUP_KEY_FILE(
      BACKUP,
      PATH,
      "",
      "Encryption keys of the archive, one per line. The first key encrypts; all keys can"
          + " decrypt."),
  BACKUP_S3_ENDPOINT(BACKUP, S3_URL, "", "URL of an S3 server other than AWS."),
  BACKUP_S3_CA_FILE(BACKUP, PATH, "", "CA certificates (PEM) that verify the S3 server."),
  BACKUP_S3_PATH_STYLE(
      BACKUP, BOOL, "false", "Put the bucket name in the request path instead of the host name."),
  BACKUP_S3_KMS_KEY_ID(BACKUP, TEXT, "", "Let S3 encrypt the objects with this KMS key (SSE-KMS)."),

  FOLLOW(
      FOLLOWING,
      URLS,
      "",
      "Mirror the running etcd or Rowan at these URLs, until rowan switch is run."),
  FOLLOW_CACERT(
      FOLLOWING,
      PATH,
      "",
      "CA certificates (PEM) that verify the source. Default: Java's trust store."),
  FOLLOW_CERT(FOLLOWING, PATH, "", "Client certificate (PEM) for connections to the source."),
  FOLLOW_KEY(FOLLOWING, PATH, "", "Key of the certificate in --follow-cert (PEM)."),

  ROOT_PASSWORD_FILE(
      AUTH,
      PATH,
      "",
      "If authentication is off at startup, give the user root this password and turn it on."),
  AUTH_TOKEN(AUTH, TOKENS, "simple", "Token type: simple, or jwt with etcd's options."),
  AUTH_TOKEN_TTL(AUTH, SECONDS, "300", "Seconds until an unused simple token expires."),
  BCRYPT_COST(AUTH, COST, "10", "Cost of password hashing, from 4 to 31."),

  LOG_LEVEL(LOGGING, LEVEL, "info", "Lowest level that is logged, such as debug."),
  LOG_FORMAT(LOGGING, LINES, "console on a terminal, else json", "Format of log lines."),
  LOG_OUTPUTS(
      LOGGING,
      OUTPUTS,
      "default",
      "Where log lines go: stderr (also called default), stdout or files."),
  WARNING_APPLY_DURATION(
      LOGGING, DURATION, "100ms", "Log and count commits that take longer than this."),
  WARNING_UNARY_REQUEST_DURATION(
      LOGGING, DURATION, "300ms", "Log calls that take longer than this, except streams."),

  ENABLE_DISTRIBUTED_TRACING(
      TRACING, BOOL, "false", "Send spans of calls to an OpenTelemetry collector."),
  DISTRIBUTED_TRACING_ADDRESS(
      TRACING, ADDRESS, "localhost:4317", "Address of the collector: OTLP over gRPC without TLS."),
  DISTRIBUTED_TRACING_SERVICE_NAME(
      TRACING, TEXT, "etcd", "Service name in spans, the same for all instances."),
  DISTRIBUTED_TRACING_INSTANCE_ID(TRACING, TEXT, "", "Name of this instance in spans."),
  DISTRIBUTED_TRACING_SAMPLING_RATE(
      TRACING,
      PER_MILLION,
      "0",
      "Number of calls per million to trace, unless the client makes the sampling " + "decision."),

  CONFIG_FILE(
      OTHER, PATH, "", "YAML file with flags. Rowan then ignores other flags and variables."),
  VERSION(OTHER, BOOL, "false", "Print the version and exit."),
  HELP(OTHER, BOOL, "false", "Print this help and exit."),

  // The following flags are ignored, because they tune etcd components that Rowan doesn't have.
  BACKEND_BATCH_INTERVAL(Support.NO_MEANING),
  BACKEND_BATCH_LIMIT(Support.NO_MEANING),
  BACKEND_BBOLT_FREELIST_TYPE(Support.NO_MEANING),
  BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES(Support.NO_MEANING),
  CLIENT_CERT_FILE(Support.NO_MEANING),
  CLIENT_KEY_FILE(Support.NO_MEANING),
  COMPACT_HASH_CHECK_TIME(Support.NO_MEANING),
  CORRUPT_CHECK_TIME(Support.NO_MEANING),
  // The following flags configure the service given in --discovery-endpoints.
  DISCOVERY_CACERT(Support.NO_MEANING),
  DISCOVERY_CERT(Support.NO_MEANING),
  DISCOVERY_DIAL_TIMEOUT(Support.NO_MEANING),
  DISCOVERY_FALLBACK(Support.NO_MEANING),
  DISCOVERY_INSECURE_SKIP_TLS_VERIFY(Support.NO_MEANING, BOOL),
  DISCOVERY_INSECURE_TRANSPORT(Support.NO_MEANING, BOOL),
  DISCOVERY_KEEPALIVE_TIME(Support.NO_MEANING),
  DISCOVERY_KEEPALIVE_TIMEOUT(Support.NO_MEANING),
  DISCOVERY_KEY(Support.NO_MEANING),
  DISCOVERY_PASSWORD(Support.NO_MEANING),
  DISCOVERY_REQUEST_TIMEOUT(Support.NO_MEANING),
  DISCOVERY_USER(Support.NO_MEANING),
  DOWNGRADE_CHECK_TIME(Support.NO_MEANING),
  ENABLE_PPROF(Support.NO_MEANING, BOOL, "false"),
  /** This flag is ignored, except that {@link FeatureGates} rejects some feature gates. */
  FEATURE_GATES(Support.NO_MEANING),
  INITIAL_ELECTION_TICK_ADVANCE(Support.NO_MEANING, BOOL),
  LOGGER(Support.NO_MEANING),
  /** Has no effect without --enable-log-rotation. */
  LOG_ROTATION_CONFIG_JSON(Support.NO_MEANING),
  MAX_SNAPSHOTS(Support.NO_MEANING),
  MAX_WALS(Support.NO_MEANING),
  PRE_VOTE(Support.NO_MEANING, BOOL, "true"),
  RAFT_READ_TIMEOUT(Support.NO_MEANING),
  RAFT_WRITE_TIMEOUT(Support.NO_MEANING),
  SOCKET_REUSE_ADDRESS(Support.NO_MEANING, BOOL),
  STOP_GRPC_SERVICE_ON_DEFRAG(Support.NO_MEANING, BOOL, "false"),
  V2_DEPRECATION(Support.NO_MEANING),

  // The following flags belong to features that Rowan doesn't have. The listed values are accepted
  // because they leave the feature turned off.
  DISCOVERY(Support.NOT_SERVED),
  DISCOVERY_ENDPOINTS(Support.NOT_SERVED),
  DISCOVERY_SRV(Support.NOT_SERVED),
  DISCOVERY_SRV_NAME(Support.NOT_SERVED),
  DISCOVERY_TOKEN(Support.NOT_SERVED),
  ENABLE_LOG_ROTATION(Support.NOT_SERVED, BOOL, "false"),
  MEMORY_MLOCK(Support.NOT_SERVED, BOOL, "false"),
  WAL_DIR(Support.NOT_SERVED);

  /** How Rowan treats a flag. */
  enum Support {
    /** Works as in etcd. */
    SERVED,
    /** Accepted but ignored. Rowan logs which of these flags were set. */
    NO_MEANING,
    /** Works as in etcd if --initial-cluster is set, and has no effect otherwise. */
    QUORUM,
    /** Rejected, unless the value matches what Rowan does anyway. */
    NOT_SERVED
  }

  public enum Group {
    STORAGE("Storage"),
    LISTENING("Listening"),
    TLS("TLS"),
    QUORUM("Members of a quorum, with --initial-cluster"),
    PEER_TLS("TLS between members"),
    LIMITS("Limits"),
    LEASES_AND_WATCHES("Leases and watches"),
    COMPACTION("Compaction"),
    HISTORY("History"),
    BACKUP("Continuous backup"),
    FOLLOWING("Mirroring etcd"),
    AUTH("Users and tokens"),
    LOGGING("Logging"),
    TRACING("Traces"),
    OTHER("Other");

    public final String title;

    Group(String title) {
      this.title = title;
    }
  }

  final Support support;
  public final Group group;
  public final FlagType type;

  /** The default value, which is empty for flags that Rowan doesn't support. */
  public final String defaultValue;

  public final String help;

  /**
   * The values for which the flag has no effect. They are accepted even for an unsupported flag, or
   * for a quorum flag on a single server.
   */
  // The checker doesn't know that List.of is immutable.
  @SuppressWarnings("ImmutableEnumChecker")
  final List<String> noOpValues;

  Flag(Group group, FlagType type, String defaultValue, String help, String... otherNoOpValues) {
    this.support =
        group == Group.QUORUM || group == Group.PEER_TLS ? Support.QUORUM : Support.SERVED;
    this.group = group;
    this.type = type;
    this.defaultValue = defaultValue;
    this.help = help;
    this.noOpValues = Stream.concat(Stream.of(defaultValue), Stream.of(otherNoOpValues)).toList();
  }

  Flag(Support support) {
    this(support, FlagType.TEXT);
  }

  Flag(Support support, FlagType type, String... noOpValues) {
    this.support = support;
    this.group = Group.OTHER;
    this.type = type;
    this.defaultValue = "";
    this.help = "";
    this.noOpValues = List.of(noOpValues);
  }

  /** Returns whether Rowan supports the flag, at least in a quorum. */
  public boolean isSupported() {
    return support == Support.SERVED || support == Support.QUORUM;
  }

  /** Returns the name as it appears in a configuration file, such as {@code data-dir}. */
  public String key() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the name as it appears on the command line, such as {@code --data-dir}. */
  public String dashed() {
    return "--" + key();
  }

  /**
   * Creates a value that came from an environment variable or a file. Error messages mention that
   * source.
   */
  public FlagValue value(String text, String source) {
    return new FlagValue(type, text, dashed() + " (from " + source + ")");
  }
}
