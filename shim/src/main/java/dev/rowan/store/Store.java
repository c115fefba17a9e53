package dev.rowan.store;

import dev.rowan.base.etcd.Identity;
import dev.rowan.base.etcd.Version;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.Command;
import dev.rowan.store.apply.CommitListener;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.auth.AuthCommand;
import dev.rowan.store.auth.AuthStore;
import dev.rowan.store.auth.Caller;
import dev.rowan.store.auth.SimpleTokens;
import dev.rowan.store.cluster.Leadership;
import dev.rowan.store.commit.LeaseExpiry;
import dev.rowan.store.commit.LogPoller;
import dev.rowan.store.commit.ReadGate;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.compaction.AutoCompaction;
import dev.rowan.store.compaction.Pruner;
import dev.rowan.store.history.HistoryConfig;
import dev.rowan.store.history.HistoryExpiry;
import dev.rowan.store.history.HistoryStore;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.PacedJob;
import dev.rowan.store.host.Threads;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.maintenance.CompactionHashes;
import dev.rowan.store.maintenance.Defragmenter;
import dev.rowan.store.maintenance.HashCalls;
import dev.rowan.store.maintenance.LongTasks;
import dev.rowan.store.maintenance.Maintenance;
import dev.rowan.store.maintenance.Quota;
import dev.rowan.store.maintenance.StoreSize;
import dev.rowan.store.resources.ResourceSizes;
import dev.rowan.store.resources.ResourceWrites;
import dev.rowan.store.resources.Resources;
import dev.rowan.store.watch.WatchHub;
import dev.rowan.store.watch.WatchedStore;
import dev.rowan.telemetry.metrics.Registrar;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An etcd store over a revision log: keys, leases, users, alarms, watches and the history. Several
 * stores may run in one JVM, and none notices another one's failure. One thread opens and closes
 * it; any thread may call the rest.
 *
 * <pre>
 * try (Store store = Store.open(log, StoreConfig.DEFAULTS, host)) {
 *   store.submit(new Command.Put(request), Caller.INTERNAL, reply);
 * }
 * </pre>
 */
public final class Store implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Store.class);

  /** Time for the answers of calls that are aborted at a stop. */
  private static final Duration ANSWER_MAX = Duration.ofSeconds(1);

  /** Shortest time between two measurements of the store's size. */
  private static final Duration SIZE_PERIOD = Duration.ofSeconds(1);

  private final RevisionLog log;
  private final StoreConfig config;
  private final Host host;
  private final Cluster cluster;
  private final StoreState state;
  private final Threads threads;
  private final Deadlines deadlines = new Deadlines();
  private final Cluster.Role role;
  private final Sequencer sequencer;
  private final ReadGate gate;
  private final LogPoller poller;
  private final WatchHub hub;
  private final CompactionHashes compactionHashes;
  private final Pruner pruner;
  private final Maintenance maintenance;
  private final HistoryStore history;
  private final Resources resources;
  private final List<CommitListener> subscribers = new CopyOnWriteArrayList<>();

  /** Ends a subscription. */
  public interface Subscription extends AutoCloseable {
    @Override
    void close();
  }

  /** Opens a store that has no address of its own, and starts it. See {@link #load}. */
  public static Store open(RevisionLog log, StoreConfig config, Host host) throws LogException {
    Store store = load(log, config, host, new InstanceCluster("default", "", List::of));
    store.start();
    return store;
  }

  /**
   * Reads a log, and returns a store that does nothing until its {@link #start}. Blocks.
   *
   * @param log belongs to the store from now on. It is closed if the read fails
   */
  public static Store load(RevisionLog log, StoreConfig config, Host host, Cluster cluster)
      throws LogException {
    try {
      HistoryConfig history = config.history();
      History pruned = history == null ? null : log.keepHistory(history.keys().excluded());
      cluster.join(log);
      Store store = new Store(log, config, host, cluster, read(log, config, host));
      if (pruned != null) {
        store.sequencer.keepIn(pruned);
      }
      return store;
    } catch (LogException | RuntimeException e) {
      log.close();
      throw e;
    }
  }

  private static StoreState read(RevisionLog log, StoreConfig config, Host host)
      throws LogException {
    long started = System.nanoTime();
    var tokens = new SimpleTokens(config.simpleTokenTtl(), System::nanoTime, log.shared());
    var values = new ValueCache(log, host.memory());
    StoreState state =
        StoreState.load(log, values, new AuthStore(tokens), System::nanoTime, config.leaseGrace());
    LOG.atInfo()
        .addKeyValue("revision", state.head().revision())
        .addKeyValue("compactRevision", state.head().compactRevision())
        .addKeyValue("millis", (System.nanoTime() - started) / 1_000_000)
        .log("read the log");
    return state;
  }

  private Store(RevisionLog log, StoreConfig config, Host host, Cluster cluster, StoreState state)
      throws LogException {
    this.log = log;
    this.config = config;
    this.host = host;
    this.cluster = cluster;
    this.state = state;
    StoreSize size = new StoreSize(log);
    KeyIndex index = state.index();
    Duration timeout = config.requestTimeout();
    threads = new Threads(host);
    role = cluster.role(state, threads);
    Identity identity = role.identity();
    sequencer = new Sequencer(log, state, identity, timeout, host);
    gate = new ReadGate(log, index, sequencer, timeout, host);
    poller = new LogPoller(log, index, sequencer, host);
    // Events get half the memory of other responses, because encoding copies their values.
    long eventBytes = host.memory().responseBytes() / 2;
    var watched = new WatchedStore(identity, index, state.values(), host.metrics(), eventBytes);
    hub = new WatchHub(watched, threads.readers, config.progressInterval(), host);
    var longTasks = new LongTasks(threads.readers);
    compactionHashes =
        new CompactionHashes(
            log, state.head().compactRevision(), size, longTasks, this::resumePruning);
    pruner = newPruner(config, cluster, index, sequencer, threads, compactionHashes);
    maintenance =
        new Maintenance(
            size,
            new Quota(config.quotaBytes(), size, state.alarms(), sequencer, identity.memberId()),
            new HashCalls(
                identity, index, log, compactionHashes, longTasks, threads.timer, timeout),
            new Defragmenter(log, sequencer, size, threads.defragmenting, host.metrics()));
    history = new HistoryStore(log, index, state.values(), config.history(), host.memory());
    resources =
        new Resources(
            new ResourceSizes(log, index, threads.history, threads.timer), new ResourceWrites());
  }

  private static Pruner newPruner(
      StoreConfig config,
      Cluster cluster,
      KeyIndex index,
      Sequencer sequencer,
      Threads threads,
      CompactionHashes hashes) {
    HistoryConfig history = config.history();
    return new Pruner(
        index,
        sequencer,
        threads.timer,
        config.compaction().stepRowsMax(),
        config.compaction().stepPause(),
        cluster::pruneDelay,
        hashes::hashedTo,
        history == null ? null : history.keys()::keeps);
  }

  /** Starts the store's threads and its periodic work. Called once. */
  public void start() {
    state.publishTo(new Listener());
    registerMetrics();
    cluster.start(sequencer, threads, host.metrics());
    sequencer.start();
    gate.start();
    poller.start();
    hub.start();
    resources.start(threads);
    deadlines.add(sequencer::rejectLate);
    deadlines.add(gate::rejectLate);
    threads.repeat(Deadlines.PRECISION, () -> deadlines.check(System.nanoTime()));
    startExpiry();
    startCompaction();
  }

  private void registerMetrics() {
    Registrar register = host.metrics().register();
    state.register(register);
    sequencer.register(register);
    hub.register(register);
    maintenance.size().register(register);
    leadership().register(host.metrics());
    register.gauge(
        "Quota of the database; -1 for none.",
        maintenance.quota()::bytes,
        "etcd_server_quota_backend_bytes");
    register.info(
        "etcd_server_id", "Member ID.", "server_id", Long.toHexString(identity().memberId()));
    register.info("etcd_server_version", "Version of etcd's API.", "server_version", Version.ETCD);
    String minor = Version.ETCD.substring(0, Version.ETCD.lastIndexOf('.'));
    register.info(
        "etcd_cluster_version",
        "Version of etcd's API, without the patch.",
        "cluster_version",
        minor);
  }

  /**
   * Expires leases, tokens and the history, and measures the store. Each is tried again if it
   * fails.
   */
  private void startExpiry() {
    var leases =
        new LeaseExpiry(
            leadership(), role.elected() ? identity()::term : null, this::submitInBackground);
    PacedJob measure = threads.onReader(maintenance.size()::measure);
    long everyNth = SIZE_PERIOD.dividedBy(LeaseExpiry.PERIOD);
    var ticks = new AtomicLong();
    // One task for all three wakes an idle store least often.
    threads.every(
        LeaseExpiry.PERIOD,
        () -> {
          leases.expire(state.leases() > 0);
          if (ticks.incrementAndGet() % everyNth == 0) {
            expireTokens();
            if (maintenance.size().isDue()) {
              measure.start();
            }
          }
        });
    var expiry =
        new HistoryExpiry(
            log,
            config.history(),
            sequencer,
            cluster::expiresHistory,
            threads.history,
            threads.timer);
    expiry.check(); // the disk may be nearly full
    threads.every(HistoryExpiry.PERIOD, expiry::check);
    host.metrics()
        .gauge("rowan_history_bytes", "Bytes of the history's keys and values.", expiry::bytes);
  }

  /** Deletes expired simple tokens. They are rejected as soon as they expire. */
  private void expireTokens() {
    if (!auth().tokens().ended().isEmpty()) {
      submitInBackground(new Command.Auth<>(new AuthCommand.EndTokens()));
    }
  }

  private void startCompaction() {
    pruner.compacted();
    AutoCompaction.of(
            config.compaction().retention(),
            () -> index().view().revision(),
            System::nanoTime,
            leadership()::leads,
            (command, reply) -> submit(command, Caller.INTERNAL, reply))
        .ifPresent(auto -> threads.every(auto.period(), auto::step));
  }

  /** Prunes the rows that a hash still needed. */
  private void resumePruning() {
    pruner.compacted();
  }

  private void submitInBackground(Command<?> command) {
    var _ =
        sequencer
            .submit(command)
            .whenComplete((_, rejection) -> {
              if (rejection != null) {
                LOG.debug("a background command was refused; it is tried again", rejection);
              }
            });
  }

  /** Passes on what the sequencer publishes. */
  private final class Listener implements CommitListener {
    @Override
    public void committed(KeyIndexView view, List<Change> changes) {
      count(changes);
      hub.committed(view, changes);
      maintenance.size().committed(changes);
      resources.committed(changes);
      compactionHashes.committed(view);
      notifySubscribers(subscriber -> subscriber.committed(view, changes));
      pruner.compacted();
    }

    @Override
    public void reloaded(KeyIndexView view) {
      hub.reloaded(view);
      compactionHashes.reloaded(view);
      notifySubscribers(subscriber -> subscriber.reloaded(view));
    }

    private void count(List<Change> changes) {
      int puts = 0;
      long putBytes = 0;
      for (Change change : changes) {
        if (!change.deletion()) {
          puts++;
          putBytes += change.kv().getKey().size() + change.kv().getValue().size();
        }
      }
      host.metrics().published(puts, changes.size() - puts, putBytes);
    }

    private void notifySubscribers(Consumer<CommitListener> notification) {
      if (subscribers.isEmpty()) {
        return;
      }
      for (CommitListener subscriber : List.copyOf(subscribers)) {
        try {
          notification.accept(subscriber);
        } catch (RuntimeException e) {
          subscribers.remove(subscriber);
          host.metrics().backgroundFailed("subscriber");
          LOG.atError().setCause(e).log("a subscriber to commits failed; its subscription ends");
        }
      }
    }
  }

  /** Queues a write. See {@link Sequencer#submit(Command, Caller, StreamObserver)}. */
  public <R> void submit(Command<R> command, Caller caller, StreamObserver<R> reply) {
    sequencer.submit(command, caller, reply);
  }

  /** Runs a read once {@link #index} has every write that was acknowledged before. */
  public void whenCurrent(ReadGate.Read read) {
    gate.whenCurrent(read);
  }

  /**
   * Passes each later commit to a listener, also those of other instances. The listener must not
   * block. If it throws, its subscription ends and the store continues.
   */
  public Subscription subscribe(CommitListener listener) {
    subscribers.add(listener);
    return () -> subscribers.remove(listener);
  }

  /**
   * Keeps the changes after a revision in the log for a limited time. See {@link
   * Pruner#hold(String, long, Duration)}.
   */
  public Pruner.Hold holdPruning(String holder, long revision, Duration atMost) {
    return pruner.hold(holder, revision, atMost);
  }

  /** The log, for reads on threads that may block. */
  public RevisionLog log() {
    return log;
  }

  public StoreConfig config() {
    return config;
  }

  public Identity identity() {
    return role.identity();
  }

  public Leadership leadership() {
    return role.leadership();
  }

  public StoreState state() {
    return state;
  }

  public KeyIndex index() {
    return state.index();
  }

  public AuthStore auth() {
    return state.meta().auth();
  }

  public Sequencer sequencer() {
    return sequencer;
  }

  public ReadGate gate() {
    return gate;
  }

  public WatchHub hub() {
    return hub;
  }

  public Pruner pruner() {
    return pruner;
  }

  public Maintenance maintenance() {
    return maintenance;
  }

  public HistoryStore history() {
    return history;
  }

  public Resources resources() {
    return resources;
  }

  public Threads threads() {
    return threads;
  }

  public Deadlines deadlines() {
    return deadlines;
  }

  /**
   * Ends the watch streams, which never end by themselves. Shortly before the grace period is over,
   * aborts long database calls and answers the calls that wait for an unavailable database.
   */
  public void endStreams(Duration grace) {
    hub.close();
    var _ =
        threads.timer.schedule(
            this::abortCalls, grace.minus(ANSWER_MAX).toNanos(), TimeUnit.NANOSECONDS);
  }

  private void abortCalls() {
    var _ = deadlines.check(System.nanoTime() + config.requestTimeout().toNanos());
    log.interrupt();
  }

  /**
   * Stops serving and closes the log. Everything that was acknowledged is durable already. Long
   * database calls are aborted. If the database still doesn't answer, its connections are left
   * open, as after a kill.
   */
  @Override
  public void close() {
    threads.timer.shutdownNow();
    log.interrupt();
    hub.close();
    gate.close();
    poller.close();
    sequencer.close();
    if (sequencer.stopped()) {
      leave();
    }
    threads.close();
    if (sequencer.stopped()) {
      log.close();
    } else {
      LOG.warn("stopped without waiting for the database, which is still working");
    }
  }

  /** Leaves the cluster if the database answers soon. Otherwise the others notice the stop. */
  private void leave() {
    try {
      threads.readers.submit(cluster::leave).get(ANSWER_MAX.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException | ExecutionException | TimeoutException e) {
      LOG.debug("the others will find this instance gone", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
