package dev.rowan.server.config;

import dev.rowan.api.access.JwtKey;
import dev.rowan.backup.continuous.BackupConfig;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.follow.source.FollowConfig;
import dev.rowan.net.grpc.Keepalive;
import dev.rowan.net.grpc.Limits;
import dev.rowan.net.tls.TlsConfig;
import dev.rowan.quorum.QuorumConfig;
import dev.rowan.store.StoreConfig;
import dev.rowan.telemetry.logging.LogConfig;
import dev.rowan.telemetry.tracing.TracingConfig;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The server's validated options. Immutable.
 *
 * @param switches the flags without a value that are on
 * @param name this member's name
 * @param endpoint the location of the store
 * @param stateDir holds the record of the last store served; null to keep it next to a SQLite file
 * @param addresses URLs on which the server listens, and those in member lists
 * @param tls for https and unixs URLs; null if there are none
 * @param limits of requests
 * @param keepalive pings of client connections
 * @param timing of elections, which also sets the shortest lease and the request timeout
 * @param auth passwords and tokens of users
 * @param log level, format and outputs
 * @param tracing null if it is off
 * @param http origins and hosts that may use HTTP
 * @param quorum null if this process isn't a member of a quorum, or if that is not known yet
 * @param deferredQuorum null unless only the start can tell whether it is a member
 * @param follow null without --follow
 * @param backup null without a continuous backup
 * @param endsBackup whether --backup-url is off
 * @param kine where a kine with the same endpoint has its data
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
    @Nullable FollowConfig follow,
    @Nullable BackupConfig backup,
    boolean endsBackup,
    Kine kine) {
  public ServerConfig {
    switches = Set.copyOf(switches);
  }

  /** The same for {@code rowan kine}. */
  public ServerConfig inPlaceOf(Endpoint kine) {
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
   * What is measured, and what is logged as slow.
   *
   * @param extensive whether to measure the latency of each gRPC method
   */
  public record Monitoring(boolean extensive, Duration slowCall, Duration slowCommit) {}

  /**
   * The server's URLs.
   *
   * <p>URLs to listen on are http and https with a host and a port (0 for any free port), or unix
   * and unixs with a path.
   *
   * @param listen for clients; at least one
   * @param http separate URLs for HTTP; may be empty
   * @param advertise URLs in member lists; empty for the listen URLs
   * @param metrics additional URLs for /metrics and /health; may be empty
   * @param peers the peer URLs that a member list shows; outside of a quorum nothing listens there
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
  }

  /**
   * The data of a kine.
   *
   * @param replaced whether this process is {@code rowan kine}, which moves the data by itself
   */
  public record Kine(Endpoint endpoint, boolean replaced) {}

  /**
   * Clients that may use HTTP, and what they see without a login.
   *
   * @param origins other origins whose pages may use the API; {@code *} for all
   * @param hosts host names that requests without TLS may use; {@code *} for all
   * @param metricsPrefixes key prefixes that /metrics may name while users are enabled; {@code *}
   *     for all
   */
  public record Http(Set<String> origins, Set<String> hosts, List<String> metricsPrefixes) {
    public Http {
      origins = Set.copyOf(origins);
      hosts = Set.copyOf(hosts);
      metricsPrefixes = List.copyOf(metricsPrefixes);
    }
  }

  /**
   * Heartbeats and elections, and the times that follow from them.
   *
   * @param heartbeatInterval time between the leader's heartbeats
   * @param electionTimeout time without a heartbeat before an election
   */
  public record Timing(Duration heartbeatInterval, Duration electionTimeout) {
    /** etcd's base of the request timeout, to which it adds two election timeouts. */
    private static final Duration REQUEST_BASE = Duration.ofSeconds(5);

    /** Time after which a request fails. */
    public Duration requestTimeout() {
      return REQUEST_BASE.plus(electionTimeout.multipliedBy(2));
    }

    /** The shortest time to live of a lease: one and a half election timeouts, in whole seconds. */
    public Duration leaseTtlMin() {
      long millis = electionTimeout.multipliedBy(3).dividedBy(2).toMillis();
      return Duration.ofSeconds(Math.ceilDiv(millis, 1000L));
    }
  }

  /**
   * Passwords and tokens of users.
   *
   * @param jwt signs and verifies tokens; null for simple tokens
   */
  public record Auth(@Nullable JwtKey jwt, int bcryptCost) {}
}
