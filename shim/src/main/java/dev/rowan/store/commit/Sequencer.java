package dev.rowan.store.commit;

import com.google.common.base.Stopwatch;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.etcd.Replies;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.SharedLog;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.failover.Failover;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.Threads;
import dev.rowan.store.host.TimedCall;
import dev.rowan.store.index.Garbage;
import dev.rowan.store.model.LeaseExpiries;
import dev.rowan.store.quota.FairQuota;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.CommandQueue;
import dev.rowan.store.request.Forwarding;
import dev.rowan.store.request.PostponedCommands;
import dev.rowan.store.request.QueuedCommand;
import dev.rowan.store.request.QueuedWork;
import dev.rowan.telemetry.logging.OutageLog;
import dev.rowan.telemetry.metrics.Registrar;
import dev.rowan.telemetry.tracing.CallTrace;
import io.grpc.stub.StreamObserver;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements group commit: dequeues all pending commands, applies them in order to one batch,
 * appends the batch in one database transaction, publishes it to readers and watchers, and responds
 * to the clients.
 *
 * <p>While one batch is committing, the next accumulates in the queue, so throughput is the batch
 * size divided by the commit time, while a lone put still needs only one commit. A single thread,
 * {@code rowan-sequencer}, does all this work and owns the index, the leases and the head. Any
 * thread may call {@link #submit}.
 *
 * <pre>
 * queue:   put a, txn b, put c          position 7
 * batch:   rev 12: a   rev 13: b        put c is rejected (unknown lease) and adds no rows
 * append:  head 7 → 8, rows 12 and 13   in one transaction, only if the head is still at 7
 * publish: index at 13, notify the hub, return revisions for a and b, and the error for c
 * </pre>
 */
public final class Sequencer implements CommandQueue, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Sequencer.class);

  /** How long the sequencer must be idle before the log may run its maintenance. */
  private static final Duration IDLE_AFTER = Duration.ofMillis(100);

  /**
   * How long shutdown waits for the database, which may be in the middle of rewriting gigabytes of
   * data.
   */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(1);

  private final RevisionLog revisionLog;
  private final StoreState state;
  private final LogReader reader;
  private final @Nullable Failover failover;
  private final LeaseGrace grace;
  private final BatchCommit commits;
  private final RowRemoval removal;
  private final IntSupplier serverChanges;
  private final PruningRepair repair;
  private final OutageLog readOutageLog;
  private final Host host;
  private final long requestTimeoutNanos;

  private final boolean fair;
  private final Backlog backlog;
  private final QueuedCommand.Sender.Local local;
  private final Thread thread;
  private final AtomicLong rounds = new AtomicLong();
  private final StallWatchdog progress;
  private volatile List<QueuedWork> inFlight = List.of();
  private volatile boolean stopping;
  private volatile Forwarding forwarding = Forwarding.NONE;

  /** The result of the latest probe. Only the timer thread uses this field. */
  private CompletableFuture<?> probe = CompletableFuture.completedFuture(null);

  /** An operation on the log that changes neither keys nor meta state. */
  public interface Task<R> {
    R run() throws LogException;
  }

  /**
   * The result of {@link #prune}.
   *
   * @param to the index just past the last unit of garbage that was removed. If the rows are large,
   *     this may be less than requested
   */
  public record Pruned(int to, Duration took) {
    /**
     * Indicates that nothing was removed, because the index has been replaced or a repair must run
     * first.
     */
    public static final Pruned OUTDATED = new Pruned(-1, Duration.ZERO);
  }

  /**
   * Creates a sequencer without starting it.
   *
   * @param failover null if the log cannot lose writes
   * @param quota null unless the fair quota policy is in use
   */
  public Sequencer(
      RevisionLog revisionLog,
      StoreState state,
      @Nullable Failover failover,
      @Nullable FairQuota quota,
      Identity identity,
      Duration requestTimeout,
      Host host) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.grace = new LeaseGrace(state.meta().leases(), identity.term(), host.clock()::nanoTime);
    this.failover = failover;
    this.reader = new LogReader(revisionLog, state, failover, host);
    this.commits =
        new BatchCommit(revisionLog, state, reader, failover, quota, grace, identity, host);
    this.removal = new RowRemoval(revisionLog, state, host.metrics());
    this.serverChanges = failover == null ? () -> 0 : failover::serverChanges;
    this.repair =
        new PruningRepair(revisionLog, state, removal, serverChanges, this::repairStep, host);
    this.host = host;
    this.readOutageLog = new OutageLog("reads", host.clock()::nanoTime);
    this.requestTimeoutNanos = requestTimeout.toNanos();
    this.fair = quota != null;
    this.backlog = new Backlog(host.memory(), fair);
    this.local =
        new QueuedCommand.Sender.Local(
            new PostponedCommands(host.memory(), requestTimeout, host.clock()),
            quota == null ? _ -> {} : quota::noteRefusal);
    this.thread = host.named("rowan-sequencer", this::run);
    this.progress =
        new StallWatchdog(
            host.clock(),
            requestTimeout,
            rounds::get,
            () -> backlog.size() > 0,
            () -> ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId()));
  }

  /** Starts the periodic checks that {@link #isStalled} relies on. */
  public void watchProgress(Threads threads) {
    threads.every(StallWatchdog.PERIOD, progress::check);
    if (revisionLog instanceof DatabaseLog) {
      threads.every(StallWatchdog.PERIOD, this::probeFailingDatabase);
    }
  }

  /**
   * Submits a no-op command to test whether an outage has ended. During an outage, even a no-op
   * forces an append. The probe is needed because a server that isn't ready receives no client
   * writes.
   */
  private void probeFailingDatabase() {
    if (commits.failingFor() != null && probe.isDone()) {
      probe = submit(new Command.ExpireLeases(0, Duration.ZERO));
    }
  }

  @Override
  public boolean isStalled() {
    // A quorum member needs no such check, because it exits if it can't write its file.
    Duration failing = revisionLog instanceof DatabaseLog ? commits.failingFor() : null;
    return progress.isStalled() || (failing != null && failing.toNanos() >= requestTimeoutNanos);
  }

  @Override
  public Clock clock() {
    return host.clock();
  }

  @Override
  public MemoryPool memory() {
    return host.memory();
  }

  @Override
  public boolean isFair() {
    return fair;
  }

  @Override
  public void forwardTo(Forwarding there) {
    forwarding = there;
    commits.forwardTo(there);
  }

  /**
   * Retains pruned rows in the history, and enables timestamps on batches. Must be called before
   * the sequencer starts.
   */
  public void retainInHistory(History history, Predicate<byte[]> keys) {
    removal.retainInHistory(history, keys);
    commits.enableTimestamps();
  }

  /** Registers the metrics for queued requests. Called once. */
  public void register(Registrar register) {
    register.gauge("Requests waiting for the sequencer.", backlog::size, "rowan_queue_requests");
    register.gauge(
        "Bytes of requests waiting for the sequencer.", backlog::bytes, "rowan_queue_bytes");
    register.gauge(
        "Requests waiting for the sequencer. On a follower, includes requests waiting for the"
            + " leader.",
        () -> backlog.size() + forwarding.pendingCount(),
        "etcd_server_proposals_pending");
  }

  /** Recovers the log if a recovery is due. Called before the sequencer starts, or from a task. */
  public void recover() throws LogException {
    try {
      reader.recoverIfDue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LogException.Unavailable("the server is shutting down", e);
    }
  }

  public void start() {
    state.meta().leases().resetClock();
    thread.start();
  }

  /** Extends every lease to at least its full TTL from now, and then runs the given action. */
  public void renewLeases(Runnable then) {
    var _ =
        runBetweenBatches(
                () -> {
                  state.meta().leases().renewAll();
                  return head();
                })
            .whenComplete((_, _) -> then.run());
  }

  /**
   * Queues a command. The reply is delivered on the sequencer's thread, either once the command is
   * durable and visible to readers, or when it is rejected. The reply handler must not block.
   *
   * @param caller the caller on whose behalf the command runs. Permissions are checked when the
   *     command is applied
   */
  public <R> void submit(Command<R> command, Caller caller, StreamObserver<R> reply) {
    submit(command, caller, reply, CallTrace.current());
  }

  private <R> void submit(
      Command<R> command, Caller caller, StreamObserver<R> reply, CallTrace trace) {
    long deadlineNanos = host.clock().nanoTime() + requestTimeoutNanos;
    route(new QueuedCommand<>(command, caller, reply, deadlineNanos, trace, local));
  }

  private void route(QueuedCommand<?> queued) {
    if (stopping || !forwarding.tryForward(queued)) {
      queue(queued);
    }
  }

  @Override
  public <R> void submitLocally(
      Command<R> command, Caller caller, StreamObserver<R> reply, Duration atMost) {
    long deadlineNanos = host.clock().nanoTime() + atMost.toNanos();
    queue(
        new QueuedCommand<>(
            command,
            caller,
            reply,
            deadlineNanos,
            CallTrace.current(),
            new QueuedCommand.Sender.Follower()));
  }

  @Override
  public void queue(QueuedCommand<?> queued) {
    offer(queued);
  }

  private void offer(QueuedWork queued) {
    if (stopping) {
      queued.fail(EtcdError.STOPPED.exception());
      return;
    }
    queued.trace().enter(CallTrace.Stage.WAIT_FOR_BATCH);
    for (QueuedWork rejected : backlog.offer(queued)) {
      rejected.fail(EtcdError.TOO_MANY_REQUESTS.exception());
    }
    if (stopping && backlog.remove(queued)) {
      queued.fail(EtcdError.STOPPED.exception());
    }
  }

  @Override
  public <R> CompletableFuture<R> submit(Command<R> command) {
    CompletableFuture<R> outcome = new CompletableFuture<>();
    submit(
        command,
        Caller.INTERNAL,
        Replies.of(outcome::complete, outcome::completeExceptionally),
        CallTrace.NONE);
    return outcome;
  }

  /**
   * Runs a task once on the sequencer's thread, after the queued commands. Retrying after a failure
   * is left to the caller, so that other commands can run in the meantime.
   *
   * @param atMost the timeout after which the result is "request timed out"
   * @return the result, or an {@link EtcdException}. Dependent stages must not block
   */
  private <R> CompletableFuture<R> runBetweenBatches(Task<R> task, Duration atMost) {
    return enqueue(
        () -> {
          try {
            return task.run();
          } catch (LogException e) {
            host.metrics().commitFailed();
            throw e;
          }
        },
        atMost.toNanos());
  }

  /**
   * Runs a maintenance step and waits for it to finish. A database file allows only one writer, so
   * in that case the step runs between two batches. With a shared log, it runs on the calling
   * thread.
   *
   * @throws EtcdException if the sequencer could not run the step
   */
  public <R> R runMaintenance(Task<R> step, Duration atMost)
      throws LogException, InterruptedException {
    return revisionLog instanceof SharedLog ? step.run() : runAndAwait(step, atMost);
  }

  /**
   * Reads the changes that were added to the log without going through the sequencer, and waits
   * until they are published.
   */
  public void catchUp(Duration atMost) throws InterruptedException {
    Head _ =
        runAndAwait(
            () -> {
              reader.sync(false);
              return head();
            },
            atMost);
  }

  private <R> R runAndAwait(Task<R> step, Duration atMost) throws InterruptedException {
    try {
      return runBetweenBatches(step, atMost).get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof EtcdException rejection
          ? rejection
          : new IllegalStateException(e.getCause());
    }
  }

  /** Calls {@link #runMaintenance(Task, Duration)} with the request timeout. */
  public <R> R runMaintenance(Task<R> step) throws LogException, InterruptedException {
    return runMaintenance(step, Duration.ofNanos(requestTimeoutNanos));
  }

  /** Calls {@link #runBetweenBatches(Task, Duration)} with the request timeout. */
  public <R> CompletableFuture<R> runBetweenBatches(Task<R> task) {
    return runBetweenBatches(task, Duration.ofNanos(requestTimeoutNanos));
  }

  private <R> CompletableFuture<R> enqueue(Task<R> task, long atMostNanos) {
    QueuedTask<R> queued = new QueuedTask<>(task, host.clock().nanoTime() + atMostNanos);
    offer(queued);
    return queued.result();
  }

  @Override
  public CompletableFuture<Long> sync(long position, boolean certain) {
    return enqueue(
        () -> {
          if (state.head().position() < position) {
            try {
              reader.sync(certain);
              readOutageLog.succeeded();
            } catch (LogException.Full | LogException.Unavailable | LogException.UnknownOutcome e) {
              readOutageLog.failed(e);
              throw e;
            }
          }
          return state.head().position();
        },
        requestTimeoutNanos);
  }

  /**
   * Removes part of the {@link Garbage}, the rows that compaction has made unreadable. Once the
   * last part is removed, the index drops the corresponding entries.
   *
   * @param from the index of the first unit of garbage to remove
   * @param to the index just past the last unit to remove
   * @param reloads the value of {@link #reloads} before the garbage was found. If writes have been
   *     lost since then, the garbage rows may be live again
   */
  public CompletableFuture<Pruned> prune(
      Garbage garbage, int from, int to, long compactRevision, int reloads) {
    return runBetweenBatches(() -> {
      try {
        // If the database was restored from a backup, the garbage rows may be live again.
        reader.checkNotRewound();
        return reloads != reloads() || repair.isDue()
            ? Pruned.OUTDATED
            : removal.prune(garbage, from, to, compactRevision);
      } catch (LogException.Full | LogException.Unavailable | LogException.UnknownOutcome e) {
        commits.outage().failed(e);
        throw e;
      }
    });
  }

  private int repairStep(Task<Integer> step) throws InterruptedException {
    return runAndAwait(
        () -> {
          reader.checkNotRewound();
          return step.run();
        },
        Duration.ofNanos(requestTimeoutNanos));
  }

  public PruningRepair repair() {
    return repair;
  }

  /**
   * Returns a counter that changes whenever the index is reloaded or the database server changes.
   * Pruning must then start over, because its earlier steps may have been lost.
   */
  public int reloads() {
    return state.reloads() + serverChanges.getAsInt();
  }

  /**
   * Prefetches the rows that {@link #prune} is about to remove. Runs on the calling thread, and may
   * block.
   */
  public void readAhead(long[] ids) throws LogException {
    revisionLog.readAhead(ids);
  }

  /**
   * Queries the log's head, and returns the position that the index must reach. If the log has
   * diverged from the known head, returns the maximum value, so that {@link #sync} determines the
   * cause. May be called from any thread that is allowed to block.
   */
  long positionToReach() throws LogException {
    try {
      long position = LogPoller.positionToReach(head(), revisionLog.head());
      if (failover != null && position != Long.MAX_VALUE) {
        failover.recordResponse();
      }
      return position;
    } catch (LogException.ServerChanged e) {
      return Long.MAX_VALUE;
    } catch (LogException e) {
      noteFailure(e);
      throw e;
    }
  }

  private void noteFailure(Throwable failure) {
    if (failover != null && failure instanceof LogException e) {
      failover.failed(e);
    }
  }

  /** Returns the logger for database outages that affect reads. */
  OutageLog readOutageLog() {
    return readOutageLog;
  }

  LeaseGrace grace() {
    return grace;
  }

  @Override
  public Head head() {
    return state.head();
  }

  public LeaseExpiries expiries() {
    return commits.expiries();
  }

  /** Returns whether the database has rejected a batch for lack of space since the last call. */
  public boolean foundNoSpace() {
    return commits.foundNoSpace();
  }

  /** Returns whether an append has run out of space since the last write. */
  public boolean isOutOfSpace() {
    return commits.isOutOfSpace();
  }

  /** Returns the number of queued commands. */
  int queued() {
    return backlog.size();
  }

  /** Resubmits the commands that were postponed for lack of space. */
  public void retryPostponed() {
    local.postponed().take().forEach(this::route);
  }

  /**
   * Rejects commands that have exceeded their deadline, although they may still be committed. See
   * {@link Deadlines.WaitingCalls}.
   */
  public long rejectLate(long nowNanos) {
    long forwarded = forwarding.rejectLate(nowNanos);
    long queued = TimedCall.failLate(backlog.waiting(), nowNanos);
    return Math.min(Math.min(forwarded, queued), TimedCall.failLate(inFlight, nowNanos));
  }

  private void run() {
    try {
      while (!stopping) {
        repair.startIfDue();
        QueuedWork first = awaitWork();
        grace.workBegins();
        backlog.awaitMore();
        workInTurn(backlog.gather(first));
        grace.workEnds();
        rounds.incrementAndGet();
        if (!forwarding.appendsLocally()) {
          grace.notAppending();
        }
        forwarding.published(state.head().position());
      }
    } catch (InterruptedException e) {
      // close() interrupts this thread to stop it.
    } catch (LogException | RuntimeException | Error e) {
      stopping = true;
      noteFailure(e);
      host.failed().accept(e);
    } finally {
      stopping = true;
      forwarding.close();
      for (List<QueuedWork> left : List.of(inFlight, backlog.drain())) {
        left.forEach(queued -> queued.fail(EtcdError.STOPPED.exception()));
      }
      QueuedCommand.failAll(local.postponed().take(), EtcdError.STOPPED);
    }
  }

  /**
   * Waits for work, letting the log run its maintenance while the sequencer is idle. Once
   * maintenance is complete, only new work wakes the thread.
   */
  private QueuedWork awaitWork() throws LogException, InterruptedException {
    do {
      QueuedWork first = backlog.poll(IDLE_AFTER);
      if (first != null) {
        return first;
      }
    } while (doMaintenance() && !stopping);
    if (stopping) {
      // Throw explicitly, because the log's maintenance may have swallowed the interrupt.
      throw new InterruptedException();
    }
    return backlog.take();
  }

  /** Runs one step of the log's maintenance, and returns whether more remains. */
  private boolean doMaintenance() throws LogException {
    try {
      return revisionLog.idle();
    } catch (LogException.Unavailable | LogException.Full e) {
      log.atDebug().setCause(e).log("postponed maintenance of the log");
      return true;
    }
  }

  /**
   * Processes the work, first acquiring the write lock if other instances are also writing.
   * Commands that arrive while it waits for the lock join the batch.
   */
  private void workInTurn(List<QueuedWork> gathered) throws LogException, InterruptedException {
    inFlight = gathered;
    if (gathered.stream().noneMatch(Sequencer::mayAppend) || !reader.acquireWriteLock()) {
      work(gathered);
      return;
    }
    List<QueuedWork> all = new ArrayList<>(gathered);
    all.addAll(backlog.gather(null));
    work(all);
  }

  private static boolean mayAppend(QueuedWork queued) {
    return queued instanceof QueuedCommand<?> waiting
        && !(waiting.command() instanceof Command.ExpireLeases);
  }

  /** Commits the commands, then runs the tasks. */
  private void work(List<QueuedWork> gathered) throws LogException, InterruptedException {
    List<QueuedCommand<?>> batch = new ArrayList<>(gathered.size());
    List<QueuedTask<?>> tasks = new ArrayList<>();
    for (QueuedWork queued : gathered) {
      if (queued instanceof QueuedCommand<?> command) {
        batch.add(command);
      } else {
        tasks.add((QueuedTask<?>) queued);
      }
    }
    inFlight = gathered;
    if (!batch.isEmpty()) {
      batch.forEach(queued -> queued.trace().enter(CallTrace.Stage.COMMIT_BATCH));
      int commands = batch.size();
      Stopwatch stopwatch = Stopwatch.createStarted();
      commits.commit(batch);
      backlog.committed(commands, stopwatch.elapsed().toNanos());
    }
    for (QueuedTask<?> task : tasks) {
      runTask(task);
    }
    inFlight = List.of();
  }

  private void runTask(QueuedTask<?> task) throws LogException, InterruptedException {
    try {
      try {
        recoverAndRun(task);
      } catch (LogException.ServerChanged | LogException.Rewound e) {
        reader.requireRecovery(e);
        recoverAndRun(task);
      }
    } catch (LogException.ServerChanged | LogException.Rewound e) {
      reader.requireRecovery(e);
      task.fail(EtcdError.TIMED_OUT.exception());
    } catch (LogException.Full e) {
      task.fail(EtcdError.NO_SPACE.exception());
    } catch (LogException.Unavailable | LogException.UnknownOutcome e) {
      task.fail(EtcdError.TIMED_OUT.exception());
    }
  }

  private void recoverAndRun(QueuedTask<?> task) throws LogException, InterruptedException {
    try {
      reader.recoverIfDue();
    } catch (LogException.Full | LogException.Unavailable | LogException.UnknownOutcome e) {
      readOutageLog.failed(e);
      noteFailure(e);
      grace.failed();
      throw e;
    }
    task.run();
  }

  /**
   * Stops after the current batch, and fails all queued commands with "server stopped". Doesn't
   * wait for an unresponsive database; see {@link #stopped}.
   */
  @Override
  public void close() {
    stopping = true;
    commits.stopRetrying();
    repair.close();
    forwarding.close();
    thread.interrupt();
    try {
      thread.join(SHUTDOWN_TIMEOUT.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns whether the sequencer's thread has exited, so that the log is no longer in use. */
  public boolean stopped() {
    return !thread.isAlive();
  }
}
