package dev.rowan.server.status;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.base.etcd.Version;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.history.HistoryExpiry;
import dev.rowan.features.history.HistoryReach;
import dev.rowan.proto.rowanpb.DiagnosticsGrpc;
import dev.rowan.proto.rowanpb.HistoryResourcesResponse;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.proto.rowanpb.ServerStatusRequest;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.LostWrites;
import dev.rowan.store.Store;
import dev.rowan.store.host.Clock;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.RevisionSkip;
import dev.rowan.store.request.Credentials;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.support.Units;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Serves the status of this server. It doesn't depend on the database or on other members, because
 * it is needed most when those have failed. Thread-safe.
 */
public final class DiagnosticsService extends DiagnosticsGrpc.DiagnosticsImplBase {
  /**
   * How long the status waits for a linearizable read, before it reports the server as unavailable.
   */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(3);

  private static final int LARGEST_RESOURCES = 5;

  private final Store store;
  private final HistoryExpiry historyExpiry;
  private final ServerConfig config;
  private final Supplier<CompletableFuture<ServerStatus.Builder>> surroundings;
  private final Certificates certificates;
  private final Clock clock;
  private final Executor threads;

  /**
   * Creates the service.
   *
   * @param surroundings supplies a partial status that describes the server's mode, members, backup
   *     and mirror; must not block
   * @param threads an executor whose threads may block on file I/O
   */
  public DiagnosticsService(
      Store store,
      HistoryExpiry historyExpiry,
      ServerConfig config,
      Supplier<CompletableFuture<ServerStatus.Builder>> surroundings,
      Certificates certificates,
      Clock clock,
      Executor threads) {
    this.store = store;
    this.historyExpiry = historyExpiry;
    this.config = config;
    this.surroundings = surroundings;
    this.certificates = certificates;
    this.clock = clock;
    this.threads = threads;
  }

  @Override
  public void status(ServerStatusRequest request, StreamObserver<ServerStatus> reply) {
    Credentials caller = Credentials.current();
    var _ =
        unavailability()
            .thenCombineAsync(
                surroundings.get(),
                (why, status) -> complete(status.setUnavailable(why), caller),
                threads)
            .whenComplete((status, thrown) -> {
              if (thrown == null) {
                Replies.respond(reply, status);
              } else {
                reply.onError(thrown instanceof CompletionException ? thrown.getCause() : thrown);
              }
            });
  }

  /** Runs the check of /health, and returns why it failed, or an empty string. */
  private CompletableFuture<String> unavailability() {
    if (!store.leadership().progress().leaderKnown()) {
      return CompletableFuture.completedFuture("there is no leader");
    }
    if (store.isStalled()) {
      return CompletableFuture.completedFuture("writes are not being committed");
    }
    CompletableFuture<String> result = new CompletableFuture<>();
    store.whenHealthy(
        LinearizableRead.of(
            () -> result.complete(""), rejection -> result.complete(rejection.error().text())));
    store
        .scheduler()
        .after(
            READ_TIMEOUT,
            () -> result.complete("a read took more than " + Units.time(READ_TIMEOUT)));
    return result;
  }

  private ServerStatus complete(ServerStatus.Builder status, Credentials caller) {
    HistoryResourcesResponse.Builder usage =
        store.resources(ByteString.EMPTY, store.authenticator().readablePrefixes(caller));
    status
        .setName(config.name())
        .setVersion(Version.rowan())
        .setDatabase(product(config.endpoint()))
        .setLocation(isRoot(caller) ? location(config.endpoint()) : "")
        .setClusterId(Long.toHexString(store.head().clusterId()))
        .setMemberId(Long.toHexString(store.identity().memberId()))
        .setTimeMs(clock.millis())
        .addAllAlarms(
            store.alarms().stream().map(alarm -> alarm.getAlarm().name()).distinct().toList())
        .setOutOfSpace(store.isOutOfSpace())
        .setLostWritesMs(lostWritesMillis())
        .setRevision(store.view().revision())
        .setUsedBytes(store.bytesInUse())
        .setQuotaBytes(Math.max(0, config.store().quota()))
        .setQuota(usage.getQuota())
        .setMemory(store.memory(store.authenticator().readablePrefixes(caller)))
        .addAllLargest(usage.getResourcesList().stream().limit(LARGEST_RESOURCES).toList())
        .setHistoryBytes(historyExpiry.bytes())
        .addAllCertificates(certificates.read());
    if (config.endpoint() instanceof Endpoint.Sqlite(Path file)) {
      status
          .setDiskFreeBytes(file.toFile().getUsableSpace())
          .setDiskBytes(file.toFile().getTotalSpace());
    }
    HistoryConfig history = config.store().history();
    if (history != null) {
      HistoryReach reach = historyExpiry.reach();
      status
          .setHistoryRetentionMs(history.retention().toMillis())
          .setHistoryReachMs(reach.millis(status.getTimeMs()))
          .setHistoryShortened(reach.shortened());
    }
    return status.addAllProblems(Problems.of(status.build())).build();
  }

  private boolean isRoot(Credentials caller) {
    try {
      store.authenticator().requireRoot(caller);
      return true;
    } catch (EtcdException notRoot) {
      return false;
    }
  }

  private long lostWritesMillis() {
    LostWrites lostWrites = store.lostWrites();
    RevisionSkip skip = lostWrites == null ? null : lostWrites.lastSkip();
    return skip == null || skip.cause() == RevisionSkip.Cause.COMMAND ? 0 : skip.timeMillis();
  }

  private static String product(Endpoint endpoint) {
    return switch (endpoint) {
      case Endpoint.Sqlite _ -> "SQLite";
      case Endpoint.Postgres _ -> "PostgreSQL";
      case Endpoint.Mysql _ -> "MySQL or MariaDB";
    };
  }

  private static String location(Endpoint endpoint) {
    return endpoint instanceof Endpoint.Sqlite(Path file)
        ? file.toAbsolutePath().toString()
        : endpoint.toString();
  }
}
