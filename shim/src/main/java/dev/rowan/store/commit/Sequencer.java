package dev.rowan.store.commit;

import com.google.common.base.Stopwatch;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.etcd.Replies;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.Threads;
import dev.rowan.store.host.TimedCall;
import dev.rowan.store.log.LogHealth;
import dev.rowan.store.log.LogWriter;
import dev.rowan.store.log.Outcome;
import dev.rowan.store.model.LeaseExpiries;
import dev.rowan.store.quota.FairQuota;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.CommandQueue;
import dev.rowan.store.request.Forwarding;
import dev.rowan.store.request.PostponedCommands;
import dev.rowan.store.request.QueuedCommand;
import dev.rowan.store.request.QueuedWork;
import dev.rowan.telemetry.metrics.Registrar;
import dev.rowan.telemetry.tracing.CallTrace;
import io.grpc.stub.StreamObserver;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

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
  /** How long the sequencer must be idle before the log may run its maintenance. */
  private static final Duration IDLE_AFTER = Duration.ofMillis(100);

  /**
   * How long shutdown waits for the database, which may be in the middle of rewriting gigabytes of
   * data.
   */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(1);

  private final LogWriter writer;
  private final LogHealth health;
  private final StoreState state;
  private final BatchCommit commits;
  private final Host host;
  private final long requestTimeoutNanos;

  private final boolean fair;
  private final Backlog backlog;
  private final QueuedCommand.Sender.Local local;
  private final Thread thread;
  private volatile List<QueuedWork> inFlight = List.of();
  private volatile boolean stopping;
  private volatile Forwarding forwarding = Forwarding.NONE;

  /** An operation on the log that changes neither keys nor meta state. */
  public interface Task<R> {
    R run() throws LogException;
  }

  /**
   * Creates a sequencer without starting it.
   *
   * @param quota null unless the fair quota policy is in use
   */
  public Sequencer(
      LogWriter writer,
      StoreState state,
      @Nullable FairQuota quota,
      Identity identity,
      Duration requestTimeout,
      Host host) {
    this.writer = writer;
    this.health = writer.health();
    this.state = state;
    this.commits = new BatchCommit(writer, state, quota, identity, host);
    this.host = host;
    this.requestTimeoutNanos = requestTimeout.toNanos();
    this.fair = quota != null;
    this.backlog = new Backlog(host.memory(), fair);
    this.local =
        new QueuedCommand.Sender.Local(
            new PostponedCommands(host.memory(), requestTimeout, host.clock()),
            quota == null ? _ -> {} : quota::noteRefusal);
    this.thread = host.named("rowan-sequencer", this::run);
  }

  /** Lets the log's health observe this sequencer, and queue its probes. */
  public void watchProgress(Threads threads) {
    threads.every(
        LogHealth.CHECK_PERIOD,
        health.watch(
            () -> backlog.size() > 0,
            () -> ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId()),
            () -> submit(new Command.Probe())));
  }

  @Override
  public boolean isStalled() {
    return health.isStalled();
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
  }

  /** Enables timestamps on batches, for the history. Must be called before the sequencer starts. */
  public void enableTimestamps() {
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
    return writer.isShared() ? step.run() : runAndAwait(step, atMost);
  }

  /**
   * Reads the changes that were added to the log without going through the sequencer, and waits
   * until they are published.
   */
  public void catchUp(Duration atMost) throws InterruptedException {
    Head _ =
        runAndAwait(
            () -> {
              writer.sync(false);
              return head();
            },
            atMost);
  }

  /** Runs a step between two batches, and waits for it with the request timeout. */
  public <R> R runAndAwait(Task<R> step) throws InterruptedException {
    return runAndAwait(step, Duration.ofNanos(requestTimeoutNanos));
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
              writer.sync(certain);
              health.succeeded(LogHealth.Call.READ);
            } catch (LogException e) {
              health.failed(LogHealth.Call.READ, e);
              throw e;
            }
          }
          return state.head().position();
        },
        requestTimeoutNanos);
  }

  @Override
  public Head head() {
    return state.head();
  }

  public LeaseExpiries expiries() {
    return commits.expiries();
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
        QueuedWork first = awaitWork();
        health.roundBegins();
        backlog.awaitMore();
        workInTurn(backlog.gather(first));
        health.roundEnds(forwarding.appendsLocally());
        forwarding.published(state.head().position());
      }
    } catch (InterruptedException e) {
      // close() interrupts this thread to stop it.
    } catch (LogException | RuntimeException | Error e) {
      stopping = true;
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
    } while (writer.idle() && !stopping);
    if (stopping) {
      // Throw explicitly, because the log's maintenance may have swallowed the interrupt.
      throw new InterruptedException();
    }
    return backlog.take();
  }

  /**
   * Processes the work, first acquiring the write lock if other instances are also writing.
   * Commands that arrive while it waits for the lock join the batch.
   */
  private void workInTurn(List<QueuedWork> gathered) throws LogException, InterruptedException {
    inFlight = gathered;
    if (gathered.stream().noneMatch(Sequencer::mayAppend) || !writer.acquireWriteLock()) {
      work(gathered);
      return;
    }
    List<QueuedWork> all = new ArrayList<>(gathered);
    all.addAll(backlog.gather(null));
    work(all);
  }

  private static boolean mayAppend(QueuedWork queued) {
    return queued instanceof QueuedCommand<?> waiting && !Command.isPeriodic(waiting.command());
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
      commits.commit(batch, forwarding);
      backlog.committed(commands, stopwatch.elapsed().toNanos());
    }
    for (QueuedTask<?> task : tasks) {
      runTask(task);
    }
    inFlight = List.of();
  }

  private void runTask(QueuedTask<?> task) throws LogException, InterruptedException {
    Outcome outcome = writer.run(task::run);
    if (!(outcome instanceof Outcome.Committed)) {
      task.fail(
          (outcome instanceof Outcome.Full ? EtcdError.NO_SPACE : EtcdError.TIMED_OUT).exception());
    }
  }

  /**
   * Stops after the current batch, and fails all queued commands with "server stopped". Doesn't
   * wait for an unresponsive database; see {@link #stopped}.
   */
  @Override
  public void close() {
    stopping = true;
    writer.stopRetrying();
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
