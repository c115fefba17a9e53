package dev.rowan.store.commit;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.store.apply.Command;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.auth.Caller;
import dev.rowan.telemetry.metrics.Metrics;
import dev.rowan.telemetry.tracing.CallTrace;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Group commit: takes all commands that wait, applies them in order into one batch, appends it in
 * one database transaction, publishes it to readers and watchers, and answers everybody.
 *
 * <p>While a batch commits the next one gathers in the queue, so throughput is batch size over
 * commit time, and a lone put still takes one commit only. One thread, {@code rowan-sequencer},
 * does all of it and owns index, leases and head; any thread may {@link #submit}.
 *
 * <pre>
 * queue:  put a, txn b, put c          position 7
 * batch:  rev 12: a   rev 13: b        put c refused (unknown lease), nothing of it in the pending batch
 * append: head 7 → 8, rows 12 and 13   in one transaction, only if the head is still at 7
 * publish index at 13, tell the hub, answer a and b with their revisions and c with its refusal
 * </pre>
 */
public final class Sequencer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Sequencer.class);

  /** After this time without commands, the log may do its upkeep. */
  private static final Duration IDLE_AFTER = Duration.ofMillis(100);

  /** How long a stop waits for the database, which may be in the middle of rewriting gigabytes. */
  private static final Duration STOP_MAX = Duration.ofSeconds(1);

  private final RevisionLog revisionLog;
  private final StoreState state;
  private final LogReader reader;
  private final LeaseGrace grace;
  private final Turns turns;
  private final BatchAppend appends;
  private final BatchCommit commits;
  private final RowRemoval removal;
  private final CommitClock clock = new CommitClock(System::currentTimeMillis, System::nanoTime);
  private final OutageLog reads = new OutageLog("reads", System::nanoTime);
  private final Metrics metrics;
  private final Consumer<Throwable> fatal;
  private final long requestTimeoutNanos;

  private final Backlog backlog = new Backlog();
  private final CommitDelay delay = new CommitDelay(backlog);
  private final Thread thread;
  private volatile List<QueuedCommand<?>> inFlight = List.of();
  private volatile boolean stopping;
  private volatile Forwarding forwarding = Forwarding.NONE;

  /**
   * Makes a sequencer that is not started yet.
   *
   * @param fatal ends the process if the store is damaged or a defect makes writing unsafe
   */
  public Sequencer(
      RevisionLog revisionLog,
      StoreState state,
      Identity identity,
      CommitListener listener,
      Metrics metrics,
      Duration requestTimeout,
      Consumer<Throwable> fatal) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.grace = new LeaseGrace(state.meta().leases());
    Publisher publisher = new Publisher(state, listener, metrics);
    this.reader = new LogReader(revisionLog, state, publisher);
    this.turns = new Turns(revisionLog, state, reader);
    this.appends = new BatchAppend(revisionLog, grace, metrics, () -> stopping);
    this.commits =
        new BatchCommit(
            revisionLog, state, publisher, reader, turns, appends, grace, identity, metrics, clock);
    this.removal = new RowRemoval(revisionLog, state, reader, metrics);
    this.metrics = metrics;
    this.fatal = fatal;
    this.requestTimeoutNanos = requestTimeout.toNanos();
    this.thread = Thread.ofPlatform().name("rowan-sequencer").unstarted(this::run);
  }

  /** Forwards commands to a leader. Called before the start. */
  public void forwardTo(Forwarding there) {
    forwarding = there;
    commits.forwardTo(there);
  }

  /** Keeps pruned rows, and the times of batches. Called before the start. */
  public void keepIn(History history) {
    removal.keepIn(history);
    clock.switchOn();
  }

  public void start() {
    thread.start();
  }

  /**
   * Queues a command. The reply comes on the sequencer's thread, after the command is durable and
   * visible to readers, or with the refusal. It must not block.
   *
   * @param caller on whose behalf. Permissions are checked when the command is applied
   */
  public <R> void submit(Command<R> command, Caller caller, StreamObserver<R> reply) {
    submit(command, caller, reply, CallTrace.current());
  }

  private <R> void submit(
      Command<R> command, Caller caller, StreamObserver<R> reply, CallTrace trace) {
    QueuedCommand<R> queued =
        new QueuedCommand<>(command, caller, reply, System.nanoTime() + requestTimeoutNanos, trace);
    if (stopping || !forwarding.take(queued)) {
      queue(queued);
    }
  }

  /**
   * Queues a command that another instance forwarded, and never forwards it again.
   *
   * @param atMost time until the command is refused
   */
  public <R> void submitHere(
      Command<R> command, Caller caller, StreamObserver<R> reply, Duration atMost) {
    long deadlineNanos = System.nanoTime() + atMost.toNanos();
    queue(new QueuedCommand<>(command, caller, reply, deadlineNanos, CallTrace.current()));
  }

  /** Queues the command here, even if it was first meant for the leader. */
  public void queue(QueuedCommand<?> queued) {
    if (stopping) {
      queued.fail(EtcdError.STOPPED.exception());
      return;
    }
    queued.trace().enter(CallTrace.Stage.WAIT_FOR_BATCH);
    if (!backlog.offer(queued)) {
      queued.fail(EtcdError.TOO_MANY_REQUESTS.exception());
    } else if (stopping && backlog.remove(queued)) {
      queued.fail(EtcdError.STOPPED.exception());
    }
  }

  /**
   * Queues a command of the server itself.
   *
   * @return the response, or the refusal as an {@link EtcdException}. Dependent stages run on the
   *     sequencer's thread and must not block
   */
  public <R> CompletableFuture<R> submit(Command<R> command) {
    CompletableFuture<R> outcome = new CompletableFuture<>();
    submit(
        command,
        Caller.INTERNAL,
        new StreamObserver<>() {
          @Override
          public void onNext(R response) {
            outcome.complete(response);
          }

          @Override
          public void onError(Throwable refusal) {
            outcome.completeExceptionally(refusal);
          }

          @Override
          public void onCompleted() {}
        },
        CallTrace.NONE);
    return outcome;
  }

  /** Logs outages of the database for reads. */
  OutageLog reads() {
    return reads;
  }

  /** Gives leases more time for outages. */
  LeaseGrace grace() {
    return grace;
  }

  /** The head that the index is at, or is just being published at. */
  public Head head() {
    return state.head();
  }

  /** Whether a batch was refused since the last call because the database has no space left. */
  public boolean foundNoSpace() {
    return commits.foundNoSpace();
  }

  /** Commands that wait. */
  public int queued() {
    return backlog.size();
  }

  /** Bytes of the commands that wait. */
  public long queuedBytes() {
    return backlog.bytes();
  }

  /** Refuses expired commands. The timer calls it. A refused command may still be committed. */
  public void refuseLate(long nowNanos) {
    forwarding.refuseLate(nowNanos);
    for (QueuedCommand<?> queued : inFlight) {
      refuseLate(queued, nowNanos);
    }
    backlog.forEach(queued -> refuseLate(queued, nowNanos));
  }

  private static void refuseLate(QueuedCommand<?> queued, long nowNanos) {
    if (queued.deadlineNanos() - nowNanos <= 0
        && !(queued.command() instanceof Command.Defragment)) {
      queued.fail(EtcdError.TIMED_OUT.exception());
    }
  }

  private void run() {
    try {
      while (!stopping) {
        QueuedCommand<?> first = backlog.poll(IDLE_AFTER);
        if (first == null) {
          idle();
        } else {
          grace.workBegins();
          delay.await();
          workInTurn(backlog.gather(first));
          grace.workEnds();
          if (!forwarding.appendsHere()) {
            grace.notAppending();
          }
          forwarding.published(state.head().position());
        }
      }
    } catch (InterruptedException e) {
      // close() asks to stop.
    } catch (LogException | RuntimeException | Error e) {
      stopping = true;
      fatal.accept(e);
    } finally {
      stopping = true;
      forwarding.close();
      QueuedCommand.failAll(inFlight, EtcdError.STOPPED);
      QueuedCommand.failAll(backlog.drain(), EtcdError.STOPPED);
    }
  }

  /** Takes the turn if other instances write too. Commands that arrive meanwhile join the batch. */
  private void workInTurn(List<QueuedCommand<?>> gathered)
      throws LogException, InterruptedException {
    inFlight = gathered;
    if (!appends(gathered) || !turns.take()) {
      work(gathered);
      return;
    }
    try {
      List<QueuedCommand<?>> all = new ArrayList<>(gathered);
      all.addAll(backlog.gather(null));
      work(all);
    } finally {
      turns.end();
    }
  }

  private static boolean appends(List<QueuedCommand<?>> gathered) {
    return gathered.stream()
        .map(QueuedCommand::command)
        .anyMatch(command -> !standsAlone(command) && !(command instanceof Command.ExpireLeases));
  }

  /** Whether a command runs between batches, because it changes no key and no meta state. */
  private static boolean standsAlone(Command<?> command) {
    return switch (command) {
      case Command.Sync _, Command.Prune _, Command.ExpireHistory _, Command.Defragment _ -> true;
      default -> false;
    };
  }

  private void idle() throws LogException {
    try {
      revisionLog.idle();
    } catch (LogException.Unavailable | LogException.Full e) {
      log.atDebug().setCause(e).log("upkeep of the log put off");
    }
  }

  /** Commits the batch, then runs the commands that run between batches. */
  private void work(List<QueuedCommand<?>> gathered) throws LogException, InterruptedException {
    List<QueuedCommand<?>> batch = new ArrayList<>(gathered.size());
    List<QueuedCommand<?>> between = new ArrayList<>();
    for (QueuedCommand<?> queued : gathered) {
      (standsAlone(queued.command()) ? between : batch).add(queued);
    }
    inFlight = gathered;
    if (!batch.isEmpty()) {
      batch.forEach(queued -> queued.trace().enter(CallTrace.Stage.COMMIT_BATCH));
      int commands = batch.size();
      long started = System.nanoTime();
      commits.commit(batch);
      delay.committed(commands, System.nanoTime() - started);
    }
    for (QueuedCommand<?> queued : between) {
      betweenBatches(queued);
    }
    inFlight = List.of();
  }

  /**
   * Runs a command once. The caller tries again after a failure, and other commands get their turn
   * meanwhile.
   */
  private void betweenBatches(QueuedCommand<?> queued) throws LogException {
    try {
      switch (queued.command()) {
        case Command.Sync sync -> {
          if (state.head().position() < sync.position()) {
            reader.sync(sync.certain());
            reads.over();
          }
          queued.answer(state.head().position());
        }
        case Command.Prune prune -> queued.answer(removal.prune(prune));
        case Command.ExpireHistory expire -> queued.answer(removal.expire(expire));
        case Command.Defragment ignored -> queued.answer(revisionLog.defragment());
        default -> throw new IllegalStateException("applied in a batch");
      }
    } catch (LogException.Full | LogException.Unavailable | LogException.UnknownOutcome e) {
      failed(queued.command(), e);
      boolean full = e instanceof LogException.Full;
      queued.fail((full ? EtcdError.NO_SPACE : EtcdError.TIMED_OUT).exception());
    }
  }

  private void failed(Command<?> command, LogException e) {
    switch (command) {
      case Command.Sync ignored -> reads.failed(e);
      case Command.Prune ignored -> {
        metrics.commitFailed();
        appends.outage().failed(e);
      }
      default -> metrics.commitFailed();
    }
  }

  /**
   * Stops after the current batch, and answers "server stopped" to all commands that wait. Doesn't
   * wait for a database that doesn't answer: see {@link #stopped}.
   */
  @Override
  public void close() {
    stopping = true;
    forwarding.close();
    thread.interrupt();
    try {
      thread.join(STOP_MAX);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whether the sequencer has ended and no longer uses the log. */
  public boolean stopped() {
    return !thread.isAlive();
  }
}
