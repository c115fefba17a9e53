package dev.rowan.store;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.proto.authpb.Role;
import dev.rowan.store.failover.Failover;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.Threads;
import dev.rowan.store.log.LogHealth;
import dev.rowan.store.model.HeartbeatRequest;
import dev.rowan.store.model.Leadership;
import dev.rowan.store.model.Term;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.CommandQueue;
import dev.rowan.store.sharing.Instances;
import dev.rowan.store.sharing.LogPoller;
import dev.rowan.telemetry.metrics.Metrics;
import dev.rowan.telemetry.metrics.Registrar;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of instances that share a database. With a SQLite file, the cluster has a single
 * instance.
 */
public final class InstanceCluster implements Cluster {
  /** The delay between a compaction and pruning on an instance that isn't the leader. */
  private static final Duration NON_LEADER_PRUNE_DELAY = Duration.ofMinutes(1);

  private final String name;
  private final String nameSuffix;
  private final Supplier<List<String>> clientUrls;
  private volatile @Nullable Instances instances;
  private @Nullable Failover failover;
  private Consumer<Throwable> fatal = _ -> {};

  /** The registered instances that were not alive at the last heartbeat. */
  private volatile Set<Long> absent = Set.of();

  private long memberId;
  private long firstTerm;

  /**
   * Creates the cluster as seen by this instance.
   *
   * @param nameSuffix distinguishes instances that share a log and have the same name
   * @param clientUrls supplies the URLs at which clients reach this instance; called for each
   *     heartbeat
   */
  public InstanceCluster(String name, String nameSuffix, Supplier<List<String>> clientUrls) {
    this.name = name;
    this.nameSuffix = nameSuffix;
    this.clientUrls = clientUrls;
  }

  private Instances instances() {
    return Objects.requireNonNull(instances);
  }

  /** Returns the live instances as of the last query, in the order in which they joined. */
  public List<InstanceRow> liveInstances() {
    return instances().liveInstances();
  }

  /** Requests a heartbeat without blocking. */
  public HeartbeatRequest nextHeartbeat() {
    return instances().nextHeartbeat();
  }

  @Override
  public void join(RevisionLog log) throws LogException {
    SharedLog shared = log instanceof SharedLog others ? others : null;
    memberId = Identity.memberId(log.head().clusterId(), shared != null ? name + nameSuffix : name);
    instances = Instances.join(shared, memberId, name, clientUrls);
    try {
      instances().checkVersions();
    } catch (LogException e) {
      leave();
      throw e;
    }
  }

  /**
   * Records which database server currently stores the log, so that a failover can be detected.
   * Must be called after {@link #join}. This method blocks.
   */
  Failover bind(RewindableLog log, StoreConfig config, Host host) throws LogException {
    fatal = host.failed();
    failover =
        new Failover(
            log, config.failover(), instances().id(), host.memory(), config.history() != null);
    return failover;
  }

  void connect(LogHealth health) {
    instances().connect(health);
  }

  @Override
  public Role role(long clusterId, Term term, LongSupplier position, Threads threads) {
    // As in etcd, the restart of a single server begins a term. The start of an instance of a
    // shared
    // log doesn't, because the others would report a lower term until they have read the new one.
    term.raiseTo(Math.max(Term.FIRST, term.value() + (instances().shared() ? 0 : 1)));
    firstTerm = term.value();
    Identity identity = Identity.of(clusterId, memberId, term::value);
    return new Role(identity, new InstanceLeadership(identity, instances(), position), false);
  }

  @Override
  public void start(CommandQueue sequencer, Threads threads, Metrics metrics) {
    Registrar register = metrics.register();
    register.counter(
        "Always 0, because this server is not a quorum member.",
        () -> 0,
        "etcd_server_heartbeat_send_failures_total");
    register.gauge(
        "Always 0, because this server is not a quorum member.",
        () -> 0,
        "etcd_server_snapshot_apply_in_progress_total");
    // If this write fails, the next startup reuses the term, so it still doesn't fall.
    var _ = sequencer.submit(new Command.BeginTerm(firstTerm));
    if (failover != null && instances().shared()) {
      Failover own = failover;
      own.whenRecovered(() -> register(own.registered(), sequencer));
    }
    if (instances().shared()) {
      threads.every(
          Instances.ANNOUNCE_PERIOD,
          threads.jobOn(threads.heartbeats(), () -> sendHeartbeat(sequencer))::start);
    }
  }

  private void sendHeartbeat(CommandQueue sequencer) {
    if (instances().tryAnnounce() && failover != null) {
      updateRegistrations(failover.registered(), sequencer);
    }
    try {
      instances().checkVersions();
    } catch (LogException e) {
      fatal.accept(e);
    }
  }

  /**
   * Deregisters instances that have missed their heartbeats, so that a failover doesn't wait for
   * them. This is safe even if they are still running, because their next batch registers them
   * again.
   */
  private void updateRegistrations(Set<Long> registered, CommandQueue sequencer) {
    register(registered, sequencer);
    Set<Long> missing = new HashSet<>(registered);
    liveInstances().forEach(instance -> missing.remove(instance.id()));
    for (long instanceId : missing) {
      if (absent.contains(instanceId) && instances().leads()) {
        var _ = sequencer.submit(registration(instanceId, false));
      }
    }
    absent = missing;
  }

  /**
   * Registers this instance if necessary. An instance that only serves reads must register too,
   * because its clients see revisions that a failover could lose.
   */
  private void register(Set<Long> registered, CommandQueue sequencer) {
    if (!registered.contains(instances().id())) {
      var _ = sequencer.submit(registration(instances().id(), true));
    }
  }

  private static Command.PutMeta registration(long instanceId, boolean registered) {
    return new Command.PutMeta(Failover.registration(instanceId, registered));
  }

  @Override
  public CompletableFuture<?> deregister(CommandQueue sequencer) {
    return failover != null && failover.registered().contains(instances().id())
        ? sequencer.submit(registration(instances().id(), false))
        : CompletableFuture.completedFuture(null);
  }

  @Override
  public void leave() {
    instances().leave();
  }

  /**
   * Returns how long to wait before pruning, so that other instances can still read the rows. A
   * non-leader normally waits longer, so that the leader prunes first. The extra delay is skipped
   * if a client is waiting for the pruning.
   */
  @Override
  public Duration pruneDelay(boolean clientIsWaiting) {
    if (instances().isOnlyInstance()) {
      return Duration.ZERO;
    }
    return clientIsWaiting || instances().leads()
        ? LogPoller.PAUSE_MAX.multipliedBy(2)
        : NON_LEADER_PRUNE_DELAY;
  }

  @Override
  public boolean expiresHistory() {
    return instances().leads();
  }

  /**
   * Leadership among the instances that share a database. The instance that joined first is the
   * leader until it exits or steps down. Everything that an instance has read from the log is
   * committed and applied.
   */
  private static final class InstanceLeadership implements Leadership {
    /** There is always a leader, and leader changes aren't counted. */
    private static final Counters SEEN = new Counters(1, 0);

    private final Identity identity;
    private final Instances instances;
    private final LongSupplier position;

    /**
     * Creates the leadership state of one instance.
     *
     * @param position supplies the position up to which this instance has read the log
     */
    InstanceLeadership(Identity identity, Instances instances, LongSupplier position) {
      this.identity = identity;
      this.instances = instances;
      this.position = position;
    }

    @Override
    public LeaderStatus progress() {
      long applied = position.getAsLong();
      return new LeaderStatus(instances.leaderId(), false, applied, applied);
    }

    @Override
    public boolean isLeader() {
      return instances.leads();
    }

    @Override
    public Counters eventCounts() {
      return SEEN;
    }

    /**
     * Succeeds only if the target is the current leader, because leadership can't be transferred.
     */
    @Override
    public CompletableFuture<Void> moveTo(long memberId) {
      if (!instances.leads()) {
        return CompletableFuture.failedFuture(EtcdError.NOT_LEADER.exception());
      }
      return memberId == identity.memberId()
          ? CompletableFuture.completedFuture(null)
          : CompletableFuture.failedFuture(EtcdError.BAD_TRANSFEREE.exception());
    }
  }
}
