package dev.rowan.server.config;

import dev.rowan.api.access.JwtKey;
import dev.rowan.base.etcd.HostPort;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.continuous.BackupConfig;
import dev.rowan.features.mirror.source.MirrorConfig;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.net.grpc.Keepalive;
import dev.rowan.net.grpc.Limits;
import dev.rowan.net.tls.TlsConfig;
import dev.rowan.store.StoreConfig;
import dev.rowan.telemetry.logging.LogConfig;
import dev.rowan.telemetry.tracing.TracingConfig;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The server's validated options. Immutable.
 *
 * @param switches the boolean flags that are on
 * @param name this member's name
 * @param endpoint the location of the store
 * @param stateDir the directory for the record of the last store served, or null to keep the record
 *     next to the SQLite file
 * @param addresses the URLs on which the server listens, and the URLs that it advertises in member
 *     lists
 * @param tls the TLS settings for https and unixs URLs, or null if there are no such URLs
 * @param limits the limits on requests
 * @param keepalive the keepalive settings for client connections
 * @param timing the election timing, which also determines the minimum lease TTL and the request
 *     timeout
 * @param auth the settings for passwords and tokens
 * @param log the log level, format and outputs
 * @param tracing the tracing settings, or null if tracing is off
 * @param http the origins and hosts that may use HTTP
 * @param quorum the quorum settings, or null if this process isn't a member of a quorum or that
 *     isn't known yet
 * @param deferredQuorum the unread quorum flags if membership can only be determined at startup,
 *     otherwise null
 * @param follow the mirror's source, or null without --follow
 * @param backup the settings of the continuous backup, or null if there is none
 * @param endsBackup whether --backup-url is set to off
 * @param kine where a kine server with the same endpoint would store its data
 */
public record ServerConfig(
    Set<Flag> switches,
    String name,
    Endpoint endpoint,
    @Nullable Path stateDir,
    StoreConfig store,
    Addresses addresses,
    @Nullable TlsConfig tls,
    Limits limits,
    Keepalive keepalive,
    Timing timing,
    Auth auth,
    LogConfig log,
    @Nullable TracingConfig tracing,
    Http http,
    Monitoring monitoring,
    @Nullable QuorumConfig quorum,
    @Nullable DeferredQuorum deferredQuorum,
    @Nullable MirrorConfig follow,
    @Nullable BackupConfig backup,
    boolean endsBackup,
    Kine kine) {
  public ServerConfig {
    switches = Set.copyOf(switches);
  }

  /**
   * Returns a copy of this configuration for {@code rowan kine}, which replaces the kine server at
   * the given endpoint.
   */
  public ServerConfig replacingKine(Endpoint kine) {
    return new ServerConfig(
        switches,
        name,
        endpoint,
        stateDir,
        store,
        addresses,
        tls,
        limits,
        keepalive,
        timing,
        auth,
        log,
        tracing,
        http,
        monitoring,
        quorum,
        deferredQuorum,
        follow,
        backup,
        endsBackup,
        new Kine(kine, true));
  }

  public boolean isOn(Flag flag) {
    return switches.contains(flag);
  }

  /**
   * The settings for metrics, and the thresholds above which operations are logged as slow.
   *
   * @param extensive whether to measure the latency of each gRPC method
   */
  public record Monitoring(boolean extensive, Duration slowCall, Duration slowCommit) {}

  /**
   * The server's URLs.
   *
   * <p>A listen URL is either http or https with a host and a port (0 for any free port), or unix
   * or unixs with a path.
   *
   * @param listen the listen URLs for clients; never empty
   * @param http separate listen URLs for HTTP; may be empty
   * @param advertise the client URLs shown in member lists; if empty, the listen URLs are shown
   * @param metrics additional URLs for /metrics and /health; may be empty
   * @param peers the peer URLs shown in member lists; nothing listens on them unless the server is
   *     in a quorum
   */
  public record Addresses(
      List<URI> listen,
      List<URI> http,
      List<URI> advertise,
      List<URI> metrics,
      List<String> peers) {
    public Addresses {
      listen = List.copyOf(listen);
      http = List.copyOf(http);
      advertise = List.copyOf(advertise);
      metrics = List.copyOf(metrics);
      peers = List.copyOf(peers);
    }

    /** Returns the hosts of the URLs at which this server is reached by clients. */
    public Set<String> hostNames() {
      return Stream.of(listen, http, advertise, metrics)
          .flatMap(List::stream)
          .flatMap(url -> Stream.ofNullable(HostPort.find(url)))
          .map(HostPort::host)
          .collect(Collectors.toUnmodifiableSet());
    }
  }

  /**
   * The location of a kine server's data.
   *
   * @param replaced whether this process is {@code rowan kine}, which imports the data
   *     automatically
   */
  public record Kine(Endpoint endpoint, boolean replaced) {}

  /**
   * Determines which clients may use HTTP, and what they can see without logging in.
   *
   * @param origins the foreign origins whose web pages may use the API; {@code *} for all
   * @param hosts the host names that requests without TLS may use; {@code *} for all, and empty for
   *     the default
   * @param metricsPrefixes the key prefixes that /metrics may expose although clients must
   *     authenticate; {@code *} for all, and null for the names of Kubernetes resources
   */
  public record Http(
      Set<String> origins, Set<String> hosts, @Nullable List<String> metricsPrefixes) {
    public Http {
      origins = Set.copyOf(origins);
      hosts = Set.copyOf(hosts);
      metricsPrefixes = metricsPrefixes == null ? null : List.copyOf(metricsPrefixes);
    }
  }

  /**
   * The heartbeat and election timing, and the timeouts derived from it.
   *
   * @param heartbeatInterval the time between the leader's heartbeats
   * @param electionTimeout the time without a heartbeat after which an election starts
   */
  public record Timing(Duration heartbeatInterval, Duration electionTimeout) {
    /** The fixed part of etcd's request timeout, to which two election timeouts are added. */
    private static final Duration REQUEST_BASE = Duration.ofSeconds(5);

    /** Returns the time after which a request times out. */
    public Duration requestTimeout() {
      return REQUEST_BASE.plus(electionTimeout.multipliedBy(2));
    }

    /**
     * Returns the minimum lease TTL, which is 1.5 election timeouts rounded up to whole seconds.
     */
    public Duration leaseTtlMin() {
      long millis = electionTimeout.multipliedBy(3).dividedBy(2).toMillis();
      return Duration.ofSeconds(Math.ceilDiv(millis, 1000L));
    }
  }

  /**
   * The settings for passwords and authentication tokens.
   *
   * @param jwt the key that signs and verifies tokens, or null for simple tokens
   * @param rootPassword from --root-password-file or ETCD_ROOT_PASSWORD, or null
   */
  public record Auth(@Nullable JwtKey jwt, int bcryptCost, @Nullable String rootPassword) {
    /** Omits the password. */
    @Override
    public String toString() {
      return "Auth[bcryptCost=" + bcryptCost + "]";
    }
  }
}
