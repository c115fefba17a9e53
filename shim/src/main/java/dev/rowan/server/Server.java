package dev.rowan.server;

import dev.rowan.api.access.ForwardedCredentials;
import dev.rowan.api.http.Console;
import dev.rowan.api.http.Gateway;
import dev.rowan.api.http.HttpOrigins;
import dev.rowan.api.http.HttpPipeline;
import dev.rowan.api.http.Pages;
import dev.rowan.api.http.Site;
import dev.rowan.api.http.StartPages;
import dev.rowan.api.lock.ElectionService;
import dev.rowan.api.lock.LockService;
import dev.rowan.base.etcd.StartException;
import dev.rowan.base.etcd.Version;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.PoolSize;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.continuous.BackupConfig;
import dev.rowan.features.backup.continuous.BackupStatus;
import dev.rowan.features.backup.continuous.Backups;
import dev.rowan.features.backup.continuous.MissingBackup;
import dev.rowan.features.history.RunningHistory;
import dev.rowan.features.mirror.source.MirrorConfig;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.net.grpc.CallTracers;
import dev.rowan.net.grpc.ClientPort;
import dev.rowan.net.grpc.EventLoops;
import dev.rowan.net.grpc.LocalChannel;
import dev.rowan.net.grpc.PortConfig;
import dev.rowan.net.tls.TlsContexts;
import dev.rowan.proto.rowanpb.MemoryStatus;
import dev.rowan.server.config.DeferredQuorum;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.start.Startup;
import dev.rowan.server.status.Certificates;
import dev.rowan.store.Store;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Host;
import dev.rowan.support.CloseStack;
import dev.rowan.support.Memory;
import dev.rowan.telemetry.metrics.HealthMetrics;
import dev.rowan.telemetry.metrics.Metrics;
import dev.rowan.telemetry.tracing.Tracing;
import io.grpc.Channel;
import io.grpc.ServerServiceDefinition;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server, which creates its components and wires them together. The port opens first, so that the
 * process doesn't look dead while it waits for its database or for other members. Clients are
 * served once the log has been loaded. A single thread starts and closes the server.
 *
 * <p>With --socket-reuse-port the port opens last, so that another process on the same port
 * receives all connections until this one is ready.
 */
public final class Server implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Server.class);

  /**
   * Ratis keeps several copies of an entry, for which a smaller heap has no room next to the pool.
   * A heap of 64 MiB reports a little less than that.
   */
  private static final long MEMBER_HEAP_BYTES_MIN = 60L << 20;

  /** How long in-flight calls may continue after a shutdown signal, as in etcd. */
  private static final Duration STOP_GRACE = Duration.ofSeconds(7);

  private final CloseStack parts = new CloseStack();
  private final List<ServerServiceDefinition> services = new ArrayList<>();
  private final CompletableFuture<Void> removed = new CompletableFuture<>();
  private volatile List<URI> clientUrls = List.of();

  private Server() {}

  /**
   * Starts a server, with no way to abort the startup. If a fatal error occurs later, it is only
   * logged.
   */
  public static Server start(ServerConfig config) throws StartException {
    return start(config, new CompletableFuture<>(), e -> LOG.error("the store cannot continue", e));
  }

  /**
   * Starts a server. Its threads belong to the calling thread's group.
   *
   * @param stopRequested completed when the server must stop, which aborts any wait for a database
   *     or for the other members of a quorum
   * @param failed receives a fatal error, after which the server cannot continue. See {@link Host}
   * @return the server, once it is serving clients
   * @throws StartException if the server can't start. Any components that had already started are
   *     stopped
   */
  public static Server start(
      ServerConfig config, CompletableFuture<Void> stopRequested, Consumer<Throwable> failed)
      throws StartException {
    var server = new Server();
    try {
      server.open(config, stopRequested, failed);
      return server;
    } catch (StartException | RuntimeException e) {
      server.close();
      throw e instanceof StartException known ? known : new StartException("cannot start: " + e, e);
    }
  }

  private void open(
      ServerConfig config, CompletableFuture<Void> stopRequested, Consumer<Throwable> failed)
      throws StartException {
    ServerConfig.Addresses addresses = config.addresses();
    boolean reusePort = config.isOn(Flag.SOCKET_REUSE_PORT);
    Metrics metrics = metrics(config);
    EventLoops loops = parts.add(EventLoops.open(reusePort));
    CallTracers tracers = tracers(config, metrics);
    // These threads run work that would block an event loop: metrics scrapes and large JSON
    // messages.
    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    parts.add(threads::shutdownNow);
    HealthMetrics checks = new HealthMetrics(metrics.registry());
    StartPages starting = new StartPages(checks, metrics.registry(), threads);
    HttpOrigins accessAtStart = access(config, () -> false);
    HttpPipeline clients = new HttpPipeline(Site.forClients(starting, accessAtStart));
    HttpPipeline monitors = new HttpPipeline(Site.forMetrics(starting, accessAtStart));
    TlsContexts tls = config.tls() == null ? null : parts.add(TlsContexts.open(config.tls()));
    MemoryPool memory = memory(config);
    ClientPort port =
        parts.add(new ClientPort(portConfig(config, tls), loops, tracers, clients, memory));
    clientUrls = addresses.listen();
    if (!reusePort) {
      listen(port, addresses, monitors);
    }

    ThreadFactory storeThreads =
        Thread.ofPlatform().group(Thread.currentThread().getThreadGroup()).daemon(false).factory();
    Host host = new Host(storeThreads, Clock.SYSTEM, memory, metrics, loops::current, failed);
    DeferredQuorum deferred = config.deferredQuorum();
    QuorumConfig quorum =
        deferred == null ? config.quorum() : deferred.read(Startup.restoredMembers(config));
    // An expired certificate is reported first, because it can make the startup wait indefinitely.
    var certificates = new Certificates(config, quorum == null ? null : quorum.tls(), host.clock());
    certificates.register(metrics.registry());
    threads.execute(certificates::warn);
    threads.execute(Server::warnIfDirectMemoryIsScarce);
    Mode mode = mode(config, quorum);
    Store store = new StartContext(config, host, starting, stopRequested).start(mode, parts);
    store.suspendLeaseExpiry();
    var history = RunningHistory.start(store, config.store().history());
    if (config.endpoint() instanceof Endpoint.Sqlite(Path file)) {
      warnIfLargerThanVolume(store.status().getDbSizeQuota(), config.store(), file);
    }
    reportIfOverQuota(store);
    reportIfIndexIsFull(store);
    RootUser.ensure(store, config.auth());
    BackupConfig backup = config.backup();
    // The backup is closed after the client port, so that the final upload includes the last
    // acknowledged write.
    BackupStatus backups =
        backup == null
            ? null
            : parts
                .add(Backups.start(store, config.endpoint(), mode.isForced(), backup, host))
                .status();
    boolean backupMissing =
        backup == null && MissingBackup.watch(store, config.endsBackup(), metrics.register());
    store.scheduler().every(Certificates.WARNING_PERIOD, () -> threads.execute(certificates::warn));
    var storeServices = new Services(store, history, mode, config, host, backups);
    services.addAll(storeServices.all());
    services.add(storeServices.diagnostics(certificates, backupMissing, host.clock(), threads));
    addLockAndElection(config, storeServices);
    Gateway gateway = gateway(config, memory, tracers, threads);
    Pages pages = storeServices.pages(metrics, checks, threads);
    storeServices.warmUpLogins();

    parts.add(() -> port.stop(STOP_GRACE, () -> store.closeStreams(STOP_GRACE)));
    store.beginServing();
    port.begin(services);
    Console console = config.isOn(Flag.ENABLE_CONSOLE) ? new Console() : null;
    HttpOrigins access = access(config, storeServices::authEnabled);
    clients.serve(Site.forClients(pages, gateway, console, access));
    monitors.serve(Site.forMetrics(pages, access));
    if (reusePort) {
      listen(port, addresses, monitors);
    }
    parts.add(mode::handOver);
    // As in etcd, a member reports readiness only once the cluster regards it as started.
    // Installers rely on this, because they add the next member as soon as this one is ready.
    CompletableFuture.anyOf(mode.announced(), stopRequested, removed)
        .completeOnTimeout(null, config.timing().requestTimeout().toNanos(), TimeUnit.NANOSECONDS)
        .join();
  }

  private static Metrics metrics(ServerConfig config) {
    return new Metrics(
        Version.rowan(), config.monitoring().slowCall(), config.monitoring().slowCommit());
  }

  private CallTracers tracers(ServerConfig config, Metrics metrics) {
    if (config.monitoring().extensive()) {
      metrics.rpc().enableExtensive();
    }
    return config.tracing() == null
        ? metrics.rpc()
        : metrics.rpc().and(parts.add(Tracing.open(config.tracing())));
  }

  private void listen(ClientPort port, ServerConfig.Addresses addresses, HttpPipeline monitors)
      throws StartException {
    port.listen();
    clientUrls = port.urls();
    var _ = port.serve(addresses.metrics(), monitors);
  }

  private static MemoryPool memory(ServerConfig config) throws StartException {
    if (config.quorum() != null && Memory.HEAP_BYTES < MEMBER_HEAP_BYTES_MIN) {
      throw new StartException(
          "a quorum member needs more memory, because large values would exhaust this heap of "
              + (Memory.HEAP_BYTES >> 20)
              + " MiB. Give it 256 MiB, or at least -Xmx64m in ROWAN_JAVA_OPTS");
    }
    long features =
        Stream.of(config.backup(), config.store().history()).filter(Objects::nonNull).count();
    int drivers = config.endpoint() instanceof Endpoint.Server ? 1 : 0;
    int raft = config.quorum() == null ? 0 : PoolSize.FEATURES_OF_A_QUORUM;
    return new MemoryPool(PoolSize.ofProcess((int) features + drivers + raft));
  }

  private Mode mode(ServerConfig config, @Nullable QuorumConfig quorum) {
    MirrorConfig source = config.follow();
    if (source != null) {
      return new MirrorMode(config, source, () -> advertised(config));
    }
    return quorum == null
        ? new DatabaseMode(config, () -> advertised(config))
        : new QuorumMode(config, quorum, () -> advertised(config), () -> removed.complete(null));
  }

  /**
   * Logs an error if the store exceeds its quota. This can happen after {@code rowan import} or
   * {@code rowan restore}, which don't know the server's quota.
   */
  private static void reportIfOverQuota(Store store) {
    long quotaBytes = store.status().getDbSizeQuota();
    if (quotaBytes > 0 && store.bytesInUse() > quotaBytes && !store.view().awaitsPruning()) {
      LOG.atError()
          .addKeyValue("quotaBytes", quotaBytes)
          .addKeyValue("bytesInUse", store.bytesInUse())
          .log(
              "the store exceeds its quota, so puts will fail. Unless a compaction frees "
                  + "enough space, raise --quota-backend-bytes or ETCD_QUOTA_BACKEND_BYTES");
    }
  }

  private static void reportIfIndexIsFull(Store store) {
    MemoryStatus memory = store.memory(_ -> false);
    if (memory.getKeysLeft() == 0 && !store.view().awaitsPruning()) {
      LOG.atError()
          .addKeyValue("indexBytes", memory.getIndexBytes())
          .addKeyValue("indexMaxBytes", memory.getIndexMaxBytes())
          .log(
              "the key index fills its memory, so puts will fail. Delete keys and compact, or give the server more memory");
    }
  }

  /** Warns if connections can exhaust the direct memory, since they may buffer half a heap. */
  private static void warnIfDirectMemoryIsScarce() {
    long directBytes = Memory.directBytesMax();
    if (directBytes < Memory.HEAP_BYTES / 2) {
      LOG.atWarn()
          .addKeyValue("directBytes", directBytes)
          .addKeyValue("heapBytes", Memory.HEAP_BYTES)
          .log(
              "the direct memory limit is low, so large requests and responses may fail. Set "
                  + "-XX:MaxDirectMemorySize to the heap size, or remove that option");
    }
  }

  /** Warns if the store's volume would run out of space before the quota is reached. */
  private static void warnIfLargerThanVolume(long quotaBytes, StoreConfig store, Path file) {
    long room = file.toFile().getUsableSpace() + file.toFile().length();
    boolean fair = store.quotaPolicy().fair();
    if (quotaBytes > (fair ? room / StoreConfig.QuotaPolicy.FAIR_FILE_FACTOR : room)) {
      LOG.atWarn()
          .addKeyValue("quotaBytes", quotaBytes)
          .addKeyValue("roomBytes", room)
          .log(
              "the volume has less space than the quota may require, and a store on a "
                  + "full volume can't be compacted. Set --quota-backend-bytes to "
                  + (fair ? "a quarter" : "half")
                  + " of the available space, or enlarge the volume");
    }
  }

  /**
   * Adds the Lock and Election services. They call the other services with the client's
   * credentials.
   */
  private void addLockAndElection(ServerConfig config, Services storeServices)
      throws StartException {
    Channel channel = localChannel(config, CallTracers.none());
    services.add(storeServices.guarded(new LockService(channel).bindService()));
    services.add(storeServices.guarded(new ElectionService(channel).bindService()));
  }

  private Channel localChannel(ServerConfig config, CallTracers tracers) throws StartException {
    int messageBytesMax = config.limits().messageBytesMax();
    return parts
        .add(LocalChannel.open(services, messageBytesMax, tracers, new ForwardedCredentials()))
        .channel();
  }

  private @Nullable Gateway gateway(
      ServerConfig config, MemoryPool memory, CallTracers tracers, Executor threads)
      throws StartException {
    if (!config.isOn(Flag.ENABLE_GRPC_GATEWAY)) {
      return null;
    }
    threads.execute(Gateway::prepare);
    return new Gateway(
        localChannel(config, tracers), config.limits().messageBytesMax(), memory, threads);
  }

  private static HttpOrigins access(ServerConfig config, BooleanSupplier authEnabled) {
    return new HttpOrigins(
        config.http().origins(),
        config.http().hosts(),
        config.addresses().hostNames(),
        () -> config.isOn(Flag.CLIENT_CERT_AUTH) && authEnabled.getAsBoolean());
  }

  private static PortConfig portConfig(ServerConfig config, @Nullable TlsContexts tls) {
    ServerConfig.Addresses addresses = config.addresses();
    return new PortConfig(
        addresses.listen(),
        addresses.http(),
        tls,
        config.limits(),
        config.keepalive(),
        ClientPort.DETECTION_TIMEOUT);
  }

  /**
   * Returns a future that completes when this member has been removed from the quorum. The server
   * must then be closed.
   */
  public CompletableFuture<Void> removed() {
    return removed;
  }

  private List<String> advertised(ServerConfig config) {
    List<URI> advertised = config.addresses().advertise();
    return (advertised.isEmpty() ? clientUrls : advertised).stream().map(URI::toString).toList();
  }

  /** Returns the URLs at which clients are served, with the ports that were actually bound. */
  public List<URI> clientUrls() {
    return clientUrls;
  }

  /** Stops serving, waits up to seven seconds for in-flight calls, and closes all components. */
  @Override
  public void close() {
    parts.close();
  }
}
