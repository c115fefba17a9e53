package dev.rowan.store;

import com.google.common.base.Stopwatch;
import com.google.common.collect.Maps;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.etcd.Version;
import dev.rowan.base.memory.Account;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.CommitListener;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.auth.AuthStore;
import dev.rowan.store.auth.SimpleTokens;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.compaction.AutoCompaction;
import dev.rowan.store.compaction.KeptKeys;
import dev.rowan.store.compaction.Pruner;
import dev.rowan.store.compaction.PruningPace;
import dev.rowan.store.compaction.RowRemoval;
import dev.rowan.store.failover.Failover;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.PacedJob;
import dev.rowan.store.host.Threads;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.lease.LeaseExpiry;
import dev.rowan.store.log.LogHealth;
import dev.rowan.store.log.LogWriter;
import dev.rowan.store.maintenance.CompactionHashes;
import dev.rowan.store.maintenance.Defragmenter;
import dev.rowan.store.maintenance.HashCalls;
import dev.rowan.store.maintenance.LongTasks;
import dev.rowan.store.maintenance.Quota;
import dev.rowan.store.maintenance.SizeRefresh;
import dev.rowan.store.maintenance.StoreSize;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.Leadership;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.model.ResourceName;
import dev.rowan.store.quota.EarlyCompaction;
import dev.rowan.store.quota.FairQuota;
import dev.rowan.store.quota.QuotaReport;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Upstream;
import dev.rowan.store.request.UpstreamLeadership;
import dev.rowan.store.resources.Resources;
import dev.rowan.store.sharing.LogPoller;
import dev.rowan.store.sharing.ReadGate;
import dev.rowan.store.watch.WatchHub;
import dev.rowan.store.watch.WatchedStore;
import dev.rowan.telemetry.metrics.Registrar;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires together the components of a {@link Store}, and starts and stops them. Used by a single
 * thread.
 */
final class StoreParts {
  private static final Logger LOG = LoggerFactory.getLogger(Store.class);

  /** The time allowed for responding to calls that are aborted at shutdown. */
  private static final Duration SHUTDOWN_RESPONSE_TIMEOUT = Duration.ofSeconds(1);

  /** The minimum interval between two measurements of the store's size. */
  private static final Duration SIZE_PERIOD = Duration.ofSeconds(1);

  /** The length of a Kubernetes object's key. */
  private static final int TYPICAL_KEY_BYTES = 64;

  final RevisionLog log;
  final StoreState state;
  final Threads threads;
  final Cluster.Role role;
  final LogHealth health;
  final LogWriter writer;
  final Sequencer sequencer;
  final RowRemoval removal;
  final WatchHub hub;
  final Pruner pruner;
  final StoreSize size;
  final Quota quota;
  final QuotaReport quotaReport;
  final HashCalls hashes;
  final Defragmenter defragmenter;

  /**
   * Whether clients can reach the store. False while the server is still initializing its services.
   */
  volatile boolean serving = true;

  final Resources resources;

  /** The component that detects lost writes, or null if the log cannot lose writes. */
  final @Nullable Failover failover;

  /** A callback that runs after each change of the head. It must not block. */
  volatile Runnable headMoved = () -> {};

  /** Null unless other instances also append to the log. */
  final @Nullable Sharing sharing;

  /**
   * The link to the mirror's source, or null if the store isn't configured as a mirror. Set before
   * the store starts.
   */
  volatile @Nullable Upstream upstream;

  private final StoreConfig config;
  final Host host;
  final Cluster cluster;
  private final CompactionHashes compactionHashes;
  private final PruningPace pace;
  private final SizeRefresh sizeRefresh;

  /** Null unless the quota policy is fair. */
  private final @Nullable EarlyCompaction earlyCompaction;

  /** When the grace period of the shutdown ends, or empty if it hasn't begun. */
  private volatile OptionalLong graceEndNanos = OptionalLong.empty();

  /** The components that detect the writes of other instances. */
  record Sharing(ReadGate gate, LogPoller poller) {}

  private static StoreState read(RevisionLog log, StoreConfig config, Host host)
      throws LogException {
    Stopwatch stopwatch = Stopwatch.createStarted();
    var tokens =
        new SimpleTokens(config.simpleTokenTtl(), host.clock()::nanoTime, log instanceof SharedLog);
    var values = new ValueCache(log, host.memory(), host.clock());
    StoreState state =
        StoreState.load(log, values, new AuthStore(tokens), host, config.leaseGrace());
    LOG.atInfo()
        .addKeyValue("revision", state.head().revision())
        .addKeyValue("compactRevision", state.head().compactRevision())
        .addKeyValue("millis", stopwatch.elapsed().toMillis())
        .log("loaded the store from the log");
    return state;
  }

  StoreParts(RevisionLog log, StoreConfig config, Host host, Cluster cluster) throws LogException {
    this.log = log;
    this.config = config;
    this.host = host;
    this.cluster = cluster;
    HistoryConfig historyConfig = config.history();
    History retainedHistory =
        historyConfig == null
            ? null
            : log.keepHistory(historyConfig.excludedWith(ResourceName.REGISTRY));
    cluster.join(log);
    failover =
        log instanceof RewindableLog rewindable && cluster instanceof InstanceCluster instances
            ? instances.bind(rewindable, config, host)
            : null;
    state = read(log, config, host);
    size = new StoreSize(log, config.quotaPolicy().fair() ? state::rowBytes : null, host.clock());
    KeyIndex index = state.index();
    Duration timeout = config.requestTimeout();
    threads = new Threads(host, log.readers());
    role =
        cluster.role(
            state.head().clusterId(), state.meta().term(), () -> index.view().position(), threads);
    Identity identity = role.identity();
    StoreConfig.QuotaPolicy policy = config.quotaPolicy();
    sizeRefresh = new SizeRefresh(log, size, threads.defragmenting);
    FairQuota fair =
        policy.fair()
            ? new FairQuota(
                new FairQuota.Space(config.quota(), size::bytesInUse),
                new FairQuota.Space(host.memory().indexBytesMax(), state::indexBytes),
                policy.limits(),
                index,
                state.meta().baseline(),
                sizeRefresh::isPending,
                host.clock())
            : null;
    health =
        new LogHealth(
            log,
            () -> state.head().revision(),
            state.meta().leases(),
            log.leaderTerm(),
            timeout,
            host.clock());
    if (cluster instanceof InstanceCluster instances) {
      instances.connect(health);
    }
    writer = new LogWriter(log, state, failover, health, host);
    sequencer = new Sequencer(writer, state, fair, identity, timeout, host);
    removal = new RowRemoval(log, state, sequencer, writer, host);
    quotaReport =
        new QuotaReport(config.quota(), fair, this::owns, index, size::bytesInUse, host.clock());
    earlyCompaction =
        fair == null
            ? null
            : new EarlyCompaction(fair, index, sequencer, this::pruneAndMeasure, host.clock());
    KeptKeys keptKeys = historyConfig == null ? null : new KeptKeys(historyConfig, index);
    if (retainedHistory != null) {
      removal.retainInHistory(retainedHistory, Objects.requireNonNull(keptKeys));
    }
    sharing =
        log instanceof SharedLog shared
            ? new Sharing(
                new ReadGate(index, sequencer, writer, timeout, host),
                new LogPoller(shared, index, sequencer, writer, host))
            : null;
    var watched = new WatchedStore(identity, index, state.values(), host.metrics());
    hub = new WatchHub(watched, threads.largeReads(), config.progressInterval(), host);
    var longTasks = new LongTasks(threads.largeReads());
    compactionHashes =
        new CompactionHashes(
            log, state.head().compactRevision(), size, longTasks, this::resumePruning);
    quota =
        new Quota(
            config.quotaBytes(),
            !policy.fair(),
            this::owns,
            size,
            state::indexBytes,
            host.memory().indexBytesMax(),
            state.alarms(),
            sequencer,
            identity.memberId());
    pace =
        new PruningPace(
            config.compaction().stepPause(), quota::isNearlyFull, host.clock()::nanoTime);
    pruner =
        new Pruner(
            index,
            removal,
            threads.pruning,
            config.compaction().stepRowsMax(),
            pace,
            cluster::pruneDelay,
            compactionHashes::hashedTo,
            keptKeys);
    hashes =
        new HashCalls(
            identity,
            index,
            log,
            compactionHashes,
            longTasks,
            threads.timer,
            timeout,
            host.clock());
    defragmenter = new Defragmenter(log, sequencer, size, threads.defragmenting, host.metrics());
    resources = new Resources(index, host.clock());
    state.setListener(new Listener());
  }

  void start() {
    if (upstream == null) {
      state.ownership().requireOwner();
    }
    registerMetrics();
    cluster.start(sequencer, threads, host.metrics());
    sequencer.start();
    if (sharing != null) {
      sharing.gate.start();
      sharing.poller.start();
      threads.deadlines.add(sharing.gate::rejectLate);
    }
    hub.start();
    resources.start(threads);
    threads.every(QuotaReport.PERIOD, quotaReport::sample);
    threads.deadlines.add(sequencer::rejectLate);
    sequencer.watchProgress(threads);

    threads.repeat(Deadlines.PRECISION, () -> threads.deadlines.check(host.clock().nanoTime()));
    startExpiry();
    startCompaction();
  }

  private void registerMetrics() {
    Registrar register = host.metrics().register();
    state.register(register);
    sequencer.register(register);
    hub.register(register);
    Failover.register(failover, register);
    size.register(register);
    leadership().register(host.metrics());
    register.gauge(
        "Quota of the database; -1 for none.", quota::bytes, "etcd_server_quota_backend_bytes");
    register.counter(
        "Writes that the fair quota policy has refused.",
        quotaReport::refused,
        "rowan_quota_refusals");
    register.counter(
        "Compactions triggered because the store was near its quota.",
        () -> earlyCompaction == null ? 0 : earlyCompaction.count(),
        "rowan_quota_compactions");
    register.gauge(
        "Estimated heap usage of the key index and the leases.",
        state::indexBytes,
        "rowan_index_memory_bytes");
    register.gauge(
        "Heap that is available to the key index.",
        host.memory()::indexBytesMax,
        "rowan_index_memory_max_bytes");
    register.gauge(
        "rowan_memory_bytes",
        "Bytes in each account of the memory pool.",
        "account",
        Maps.uniqueIndex(List.of(Account.values()), Account::label),
        account ->
            account == Account.CACHE ? state.values().bytesOnHeap() : host.memory().used(account));
    register.info(
        "etcd_server_id", "Member ID.", "server_id", Long.toHexString(role.identity().memberId()));
    register.info("etcd_server_version", "Version of etcd's API.", "server_version", Version.ETCD);
    String minor = Version.ETCD.substring(0, Version.ETCD.lastIndexOf('.'));
    register.info(
        "etcd_cluster_version", "Major and minor version of etcd's API.", "cluster_version", minor);
  }

  /**
   * Starts the periodic tasks for lease and token expiry, and for measuring the store's size. Each
   * task is retried if it fails.
   */
  private void startExpiry() {
    var leases = new LeaseExpiry(role.leadership(), role.elected(), this::submitInBackground);
    PacedJob measure = threads.jobOn(threads.readers, size::measure);
    long everyNth = SIZE_PERIOD.dividedBy(LeaseExpiry.PERIOD);
    var ticks = new AtomicLong();
    // These jobs share a single timer task, so that an idle store wakes up as rarely as possible.
    threads.every(
        LeaseExpiry.PERIOD,
        () -> {
          leases.expire(serving && state.leases() > 0);
          if (owns()) {
            quota.disarmLeftoverAlarms(this::submitInBackground);
          }
          if (ticks.incrementAndGet() % everyNth == 0) {
            expireTokens();
            if (size.isDue()) {
              measure.start();
            }
            if (quota.needsPruning(state.index().view().bytes())) {
              pruner.shortenHolds();
            }
          }
        });
  }

  /**
   * Deletes expired simple tokens. This is only cleanup, because a token is rejected as soon as it
   * expires.
   */
  private void expireTokens() {
    if (!state.meta().auth().tokens().expired().isEmpty()) {
      submitInBackground(new Command.Auth<>(new AuthCommand.ExpireTokens()));
    }
  }

  private void startCompaction() {
    pruner.compacted();
    EarlyCompaction early = earlyCompaction;
    if (early != null) {
      threads.repeat(
          Duration.ZERO,
          () -> {
            sequencer.retryPostponed();
            return early.step(role.leadership().isLeader() && owns());
          });
    }
    AutoCompaction.of(
            config.compaction().retention(),
            () -> state.index().view().revision(),
            host.clock()::nanoTime,
            () -> role.leadership().isLeader() && owns(),
            (command, reply) -> sequencer.submit(command, Caller.INTERNAL, reply))
        .ifPresent(auto -> threads.every(auto.period(), auto::step));
  }

  /** Returns how many more keys of the average size fit in the index before puts are refused. */
  long keysLeft() {
    KeyIndexView view = state.index().view();
    long keys = view.count(KeyRange.all().from(), null);
    long keyBytes =
        keys == 0
            ? KeyEntry.heapBytes(TYPICAL_KEY_BYTES, false, 1)
            : view.bytes().liveHeap() / keys;
    long bytesMax = host.memory().indexBytesMax();
    long usable = config.quotaPolicy().fair() ? FairQuota.ordinaryBytes(bytesMax) : bytesMax;
    return Math.max(0, usable - state.indexBytes()) / keyBytes;
  }

  Leadership leadership() {
    Upstream followed = upstream;
    return followed == null
        ? role.leadership()
        : new UpstreamLeadership(role.leadership(), followed);
  }

  /**
   * Returns whether this store accepts writes itself rather than mirroring a source, as far as this
   * instance knows.
   */
  boolean owns() {
    return MirrorRows.owns(state.ownership().committed().ownership());
  }

  private void pruneAndMeasure(Runnable then) {
    sizeRefresh.prune(pruner, then);
  }

  /** Resumes pruning after it was paused for a hash computation. */
  private void resumePruning() {
    pruner.compacted();
  }

  private void submitInBackground(Command<?> command) {
    var _ =
        sequencer
            .submit(command)
            .whenComplete((_, rejection) -> {
              if (rejection != null) {
                LOG.debug("a background command was refused and will be retried", rejection);
              }
            });
  }

  /** Notifies the other components of each commit that the sequencer publishes. */
  private final class Listener implements CommitListener {
    @Override
    public void committed(KeyIndexView view, List<Change> changes) {
      count(changes);
      hub.committed(view, changes);
      size.committed(changes);
      resources.committed(changes);
      compactionHashes.committed(view);
      pace.written(changes.size());
      pruner.compacted();
      notifyObservers();
    }

    @Override
    public void reloaded(KeyIndexView view) {
      hub.reloaded(view);
      compactionHashes.reloaded(view);
      notifyObservers();
    }

    private void notifyObservers() {
      var _ = removal.repair().startIfDue();
      headMoved.run();
      Upstream followed = upstream;
      if (followed != null) {
        followed.published();
      }
    }

    private void count(List<Change> changes) {
      int puts = 0;
      long putBytes = 0;
      for (Change change : changes) {
        if (!change.deletion()) {
          puts++;
          putBytes += change.key().size() + change.value().size();
        }
      }
      host.metrics().published(puts, changes.size() - puts, putBytes);
    }
  }

  void closeStreams(Duration grace) {
    graceEndNanos = OptionalLong.of(host.clock().nanoTime() + grace.toNanos());
    hub.close();
    var _ =
        threads.timer.schedule(
            this::abortCalls,
            grace.minus(SHUTDOWN_RESPONSE_TIMEOUT).toNanos(),
            TimeUnit.NANOSECONDS);
  }

  private void abortCalls() {
    var _ = threads.deadlines.check(host.clock().nanoTime() + config.requestTimeout().toNanos());
    log.interrupt();
  }

  void close() {
    threads.timer.shutdownNow();
    threads.pruning.shutdownNow();
    log.interrupt();
    hub.close();
    deregister(); // The poller still runs, because it looks for a new primary.
    if (sharing != null) {
      sharing.gate.close();
      sharing.poller.close();
    }
    removal.close();
    sequencer.close();
    if (sequencer.stopped()) {
      leave();
    }
    threads.close();
    if (sequencer.stopped()) {
      log.close();
    } else {
      LOG.warn("stopped without waiting for a database call that is still in progress");
    }
  }

  /**
   * Deregisters this instance. If it stayed registered, a failover in the next few seconds would
   * have to assume that writes it had acknowledged were lost. If a failover is under way, as when a
   * node that also runs the primary is drained, the rest of the grace period is spent waiting for
   * the new primary.
   */
  private void deregister() {
    CompletableFuture<?> done = cluster.deregister(sequencer);
    try {
      try {
        var _ = done.get(SHUTDOWN_RESPONSE_TIMEOUT.toNanos() / 2, TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        LOG.info("this instance is waiting for the database before it exits");
        long now = host.clock().nanoTime();
        var _ = done.get(graceEndNanos.orElse(now) - now, TimeUnit.NANOSECONDS);
      }
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug(
          "cannot deregister this instance; the other instances will remove its registration", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Leaves the cluster if the database responds in time. Otherwise the other instances detect the
   * shutdown by themselves.
   */
  private void leave() {
    try {
      threads
          .readers
          .submit(cluster::leave)
          .get(SHUTDOWN_RESPONSE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException | ExecutionException | TimeoutException e) {
      LOG.debug(
          "cannot leave the cluster; the other instances will detect that this instance has "
              + "stopped",
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
