package dev.rowan.server;

import dev.rowan.api.access.Authenticator;
import dev.rowan.api.access.SurvivorGate;
import dev.rowan.api.rpc.Readers;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.quorum.Quorum;
import dev.rowan.quorum.members.QuorumMembers;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.Command;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.auth.Caller;
import dev.rowan.store.cluster.InstanceLeadership;
import dev.rowan.store.cluster.Instances;
import dev.rowan.store.cluster.Leadership;
import dev.rowan.store.commit.CommitListener;
import dev.rowan.store.commit.LeaseExpiry;
import dev.rowan.store.commit.LogPoller;
import dev.rowan.store.commit.ReadGate;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.compaction.AutoCompaction;
import dev.rowan.store.compaction.Pruner;
import dev.rowan.store.compaction.Retention;
import dev.rowan.store.history.HistoryConfig;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.maintenance.CompactionHashes;
import dev.rowan.store.maintenance.LongTasks;
import dev.rowan.store.maintenance.StoreSize;
import dev.rowan.store.watch.WatchHub;
import dev.rowan.store.watch.WatchedStore;
import dev.rowan.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts that serve one revision log, and the order in which they start and stop. Opened and
 * closed by one thread.
 */
final class Instance implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Instance.class);

  /** How often requests are checked for their timeout. */
  private static final Duration DEADLINE_PERIOD = Duration.ofMillis(100);

  /** How often expired tokens are deleted. They are refused as soon as they expire. */
  private static final Duration TOKEN_PERIOD = Duration.ofSeconds(1);

  /** How long after a compaction an instance prunes the rest if it doesn't lead. */
  private static final Duration FOLLOWER_PRUNE_DELAY = Duration.ofMinutes(1);

  /** How often the store is measured. */
  private static final Duration SIZE_PERIOD = Duration.ofSeconds(1);

  /** Time for the answers of calls that are aborted at a stop. */
  private static final Duration ANSWER_MAX = Duration.ofSeconds(1);

  final RevisionLog revisionLog;
  final Metrics metrics;
  final Identity identity;
  final Sequencer sequencer;
  final ReadGate gate;

  /** Null without a quorum. */
  final @Nullable SurvivorGate survivor;

  private final LogPoller poller;
  final Instances instances;
  final Leadership leadership;

  /** The quorum's members; null without a quorum. */
  final @Nullable QuorumMembers members;

  final WatchHub hub;
  final Pruner pruner;
  final StoreSize size;
  final LongTasks longTasks;
  final CompactionHashes compactionHashes;
  final StoreState state;
  final Authenticator authenticator;
  final Threads threads;
  final Readers reads;
  final Past past;
  private final Duration requestTimeout;

  /**
   * Starts an instance.
   *
   * @param quorum null for a database or a single file
   */
  Instance(
      LoadedLog read, @Nullable Quorum quorum, ServerConfig config, Metrics metrics, Host host) {
    this.revisionLog = read.log();
    this.metrics = metrics;
    Consumer<Throwable> fatal = host.fatal();
    instances = read.instances();
    state = read.state();
    long clusterId = state.head().clusterId();
    threads = new Threads(metrics, fatal);
    requestTimeout = config.timing().requestTimeout();
    members =
        quorum == null ? null : quorum.members(host.clientUrls(), requestTimeout, threads.timer);
    identity =
        members == null
            ? Identity.of(clusterId, read.memberId(), state.newestTerm() + 1)
            : members.identity(clusterId);
    leadership =
        members == null
            ? new InstanceLeadership(identity, instances, () -> state.index().view().position())
            : members.leadership();
    size = read.size();
    longTasks = new LongTasks(threads.readers);
    compactionHashes =
        new CompactionHashes(
            revisionLog, state.head().compactRevision(), size, longTasks, this::resumePruning);
    hub =
        new WatchHub(
            new WatchedStore(identity, state.index(), state.values(), metrics),
            threads.readers,
            config.duration(Flag.WATCH_PROGRESS_NOTIFY_INTERVAL),
            fatal);
    reads = new Readers(threads.readers, requestTimeout);
    past = new Past(read, config, threads);
    sequencer =
        new Sequencer(revisionLog, state, identity, new Listener(), metrics, requestTimeout, fatal);
    past.start(sequencer, () -> members != null || leadership.leads(), metrics);
    authenticator = new Authenticator(read.auth(), config.auth().jwt(), sequencer);
    gate = new ReadGate(revisionLog, state.index(), sequencer, requestTimeout, host.loop(), fatal);
    survivor =
        members == null
            ? null
            : new SurvivorGate(
                gate::whenCurrent,
                members::leaderless,
                config.timing().electionTimeout(),
                threads.timer,
                host.loop());
    poller = new LogPoller(revisionLog, state.index(), sequencer, fatal);
    HistoryConfig history = config.history();
    pruner =
        new Pruner(
            state.index(),
            sequencer,
            threads.timer,
            config.number(Flag.COMPACTION_BATCH_LIMIT),
            config.duration(Flag.COMPACTION_SLEEP_INTERVAL),
            this::pruneAfter,
            compactionHashes::hashedTo,
            history == null ? null : history.keys()::keeps);
    InstanceMetrics.bind(this, quorum);
    if (quorum != null) {
      quorum.serve(sequencer, identity, requestTimeout);
    }
    start();
    compactAutomatically(config.retention());
  }

  private void start() {
    sequencer.start();
    gate.start();
    poller.start();
    hub.start();
    if (members == null) {
      submit(new Command.BeginTerm(identity.term()));
    } else {
      members.start(threads::every);
    }
    HeapCare.start(threads);
    threads.every(TOKEN_PERIOD, authenticator::endTokens);
    threads.every(DEADLINE_PERIOD, () -> refuseLate(System.nanoTime()));
    LeaseExpiry leases =
        new LeaseExpiry(leadership, members == null ? null : identity::term, this::submit);
    threads.every(LeaseExpiry.PERIOD, leases::expire);
    threads.everyOnReader(SIZE_PERIOD, size::measureWhenDue);
    if (revisionLog.shared()) {
      threads.everyOnReader(Instances.ANNOUNCE_PERIOD, instances::announceAgain);
    }
    pruner.compacted();
  }

  private void compactAutomatically(Retention retention) {
    AutoCompaction.of(
            retention,
            () -> state.index().view().revision(),
            System::nanoTime,
            leadership::leads,
            (command, reply) -> sequencer.submit(command, Caller.INTERNAL, reply))
        .ifPresent(auto -> threads.every(auto.period(), auto::step));
  }

  /** Answers the calls that have timed out. */
  private void refuseLate(long nowNanos) {
    sequencer.refuseLate(nowNanos);
    gate.refuseLate(nowNanos);
    reads.refuseLate(nowNanos);
    past.reads.refuseLate(nowNanos);
  }

  /**
   * How long compacted rows are kept. Other instances must have noticed that the rows were written.
   * An instance that doesn't lead also leaves time for the leader to delete them, unless a client
   * waits for that.
   */
  private Duration pruneAfter(boolean awaited) {
    if (instances.alone()) {
      return Duration.ZERO;
    }
    return awaited || instances.leads()
        ? LogPoller.PAUSE_MAX.multipliedBy(2)
        : FOLLOWER_PRUNE_DELAY;
  }

  /** Receives what the sequencer publishes. */
  private final class Listener implements CommitListener {
    @Override
    public void committed(KeyIndexView view, List<Change> changes) {
      hub.committed(view, changes);
      size.committed(changes);
      past.committed(changes);
      compactionHashes.committed(view);
      pruner.compacted();
    }

    @Override
    public void reloaded(KeyIndexView view) {
      hub.reloaded(view);
      compactionHashes.reloaded(view);
    }
  }

  /** Prunes the rows that a hash still needed. */
  private void resumePruning() {
    pruner.compacted();
  }

  /** Submits a command whose answer nobody waits for. */
  private <R> void submit(Command<R> command) {
    var _ =
        sequencer
            .submit(command)
            .whenComplete((response, refusal) -> {
              if (refusal != null) {
                log.debug("a background command was refused; it is tried again", refusal);
              }
            });
  }

  /**
   * Deletes this instance's row, if the database answers soon. Otherwise the others notice that it
   * stopped.
   */
  private void leave() {
    try {
      threads.readers.submit(instances::leave).get(ANSWER_MAX.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException | ExecutionException | TimeoutException e) {
      log.debug("the others will find this instance gone", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Ends the watch streams, which never end by themselves. Shortly before the grace period is over,
   * aborts long database calls and answers the calls that wait for an unavailable database.
   */
  void endStreams(Duration grace) {
    hub.close();
    var _ =
        threads.timer.schedule(
            this::breakOff, grace.minus(ANSWER_MAX).toNanos(), TimeUnit.NANOSECONDS);
  }

  private void breakOff() {
    refuseLate(System.nanoTime() + requestTimeout.toNanos());
    revisionLog.interrupt();
  }

  /**
   * Stops serving and closes the log. Everything that was acknowledged is durable already. Long
   * database calls are aborted. If the database still doesn't answer, its connections are left
   * open, as after a kill.
   */
  @Override
  public void close() {
    threads.timer.shutdownNow();
    revisionLog.interrupt();
    hub.close();
    gate.close();
    poller.close();
    sequencer.close();
    if (sequencer.stopped()) {
      leave();
    }
    threads.close();
    if (sequencer.stopped()) {
      revisionLog.close();
    } else {
      log.warn("stopped without waiting for the database, which is still working");
    }
  }
}
