package dev.rowan.store.commit;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.store.apply.Applier;
import dev.rowan.store.apply.FollowApplier;
import dev.rowan.store.apply.PendingBatch;
import dev.rowan.store.apply.ResponseRows;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.failover.Failover;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Host;
import dev.rowan.store.model.Expiries;
import dev.rowan.store.quota.FairQuota;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Forwarding;
import dev.rowan.store.request.QueuedCommand;
import dev.rowan.telemetry.logging.OutageLog;
import dev.rowan.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits a batch of commands: applies them to a {@link PendingBatch}, appends that in one
 * transaction, publishes it and answers the clients. If another instance was first, it reads what
 * that one wrote and begins again. Runs on the sequencer's thread.
 */
final class BatchCommit {
  private static final Logger log = LoggerFactory.getLogger(BatchCommit.class);

  /** Bytes of requests, or of rows, in a batch at most; a single larger one makes its own. */
  static final long BATCH_BYTES_MAX = 4L << 20;

  /** Pause before a database that failed is asked again. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(50);

  private final CommitLog revisionLog;
  private final StoreState state;
  private final LogReader reader;
  private final @Nullable Failover failover;
  private final @Nullable FairQuota quota;
  private final LeaseGrace grace;
  private final Identity identity;
  private final Metrics metrics;
  private final Clock hostClock;
  private final CommitClock clock = new CommitClock(System::currentTimeMillis, System::nanoTime);
  private final OutageLog outage = new OutageLog("writes", System::nanoTime);
  private final AtomicBoolean foundNoSpace = new AtomicBoolean();
  private volatile Forwarding forwarding = Forwarding.NONE;
  private volatile Expiries expiries;
  private volatile boolean stopping;

  /** The first failure since the last append, apart from a lack of space; null if there is none. */
  private volatile @Nullable Long failingSinceNanos;

  BatchCommit(
      CommitLog revisionLog,
      StoreState state,
      LogReader reader,
      @Nullable Failover failover,
      @Nullable FairQuota quota,
      LeaseGrace grace,
      Identity identity,
      Host host) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.reader = reader;
    this.failover = failover;
    this.quota = quota;
    this.grace = grace;
    this.identity = identity;
    this.metrics = host.metrics();
    this.hostClock = host.clock();
    this.expiries = Expiries.in(state.backupNotes());
  }

  /** Gives batches their times, which a history needs. */
  void storeTimes() {
    clock.switchOn();
  }

  /** Any thread. */
  Expiries expiries() {
    return expiries;
  }

  /** Logs outages of the database for writes. */
  OutageLog outage() {
    return outage;
  }

  /**
   * For how long appends have failed, apart from a lack of space; null if they don't. Any thread.
   */
  @Nullable Duration failingFor() {
    Long since = failingSinceNanos;
    return since == null ? null : hostClock.since(since);
  }

  /** From now on, a database that failed is not asked again. Any thread. */
  void stopRetrying() {
    stopping = true;
  }

  /** Sets who takes commands that another instance has to append. */
  void forwardTo(Forwarding there) {
    forwarding = there;
  }

  /** Tries until each command of the batch is decided, or no client waits for one any more. */
  void commit(List<QueuedCommand<?>> batch) throws LogException, InterruptedException {
    boolean overtaken = false;
    boolean oneByOne = false;
    while (!batch.isEmpty()) {
      try {
        reader.recoverIfDue();
        reader.readTurn();
        if (overtaken) {
          reader.sync(true);
          overtaken = false;
        }
        attempt(batch, oneByOne);
      } catch (LogException.Conflict | LogException.Pruned e) {
        overtaken = true;
        state.rollback();
        reader.noteContention();
        metrics.commitConflicted();
      } catch (LogException.ServerChanged | LogException.Rewound e) {
        reader.requireRecovery(e);
        awaitLog(batch, e);
      } catch (LogException.Full e) {
        rejectForSpace(batch, e);
      } catch (LogException.Rejected e) {
        oneByOne = searchRejected(batch, oneByOne, e);
      } catch (LogException.Unavailable | LogException.UnknownOutcome e) {
        awaitLog(batch, e);
      }
    }
  }

  /** Rejects the writes of a batch. If it has none, rejects its renewals, which need space too. */
  private void rejectForSpace(List<QueuedCommand<?>> batch, LogException.Full e) {
    state.rollback();
    noSpace(e);
    if (!reject(batch, command -> !Command.repeatable(command))
        && !reject(batch, Command::renews)) {
      reject(batch, command -> true);
    }
  }

  /** Whether an append found no space since the last call. */
  boolean foundNoSpace() {
    return foundNoSpace.getAndSet(false);
  }

  private void noSpace(LogException.Full e) {
    foundNoSpace.set(true);
    failingSinceNanos = null;
    grace.failed();
    outage.failed(e);
  }

  /** Rejects the commands that match. Returns false if there are none. */
  private static boolean reject(List<QueuedCommand<?>> batch, Predicate<Command<?>> which) {
    List<QueuedCommand<?>> rejected =
        batch.stream().filter(queued -> which.test(queued.command())).toList();
    batch.removeIf(queued -> which.test(queued.command()));
    QueuedCommand.failAll(rejected, EtcdError.NO_SPACE);
    return !rejected.isEmpty();
  }

  /**
   * Rejects the command that the database rejects, once it is known.
   *
   * @param oneByOne whether the batch's first command was tried alone
   * @return whether to try the commands one by one until that command is found
   */
  private boolean searchRejected(
      List<QueuedCommand<?>> batch, boolean oneByOne, LogException.Rejected e) {
    state.rollback();
    if (!oneByOne && batch.size() > 1) {
      return true;
    }
    log.atWarn().addKeyValue("error", e.getMessage()).log("the database refuses a request");
    batch.removeFirst().fail(EtcdError.REFUSED.exception());
    return false;
  }

  /**
   * Pauses after a query without an answer: {@link #appendUntilKnown} finds out the outcome of
   * appends. Drops the commands for which no client waits any more.
   */
  private void awaitLog(List<QueuedCommand<?>> batch, LogException e) throws InterruptedException {
    state.rollback();
    forwarding.takeBack(batch);
    if (!batch.isEmpty()) {
      pauseAfter(e);
      batch.removeIf(QueuedCommand::closed);
    }
  }

  /**
   * Commits as many of the batch's first commands as one transaction should hold.
   *
   * @param one whether to take one only, to find the one that the database rejects
   */
  private void attempt(List<QueuedCommand<?>> batch, boolean one)
      throws LogException, InterruptedException {
    grace.extendLeases();
    try (PendingBatch pending = state.newBatch()) {
      Applier applier = new Applier(pending, identity, renewals(), quota);
      List<Runnable> responses = apply(one ? batch.subList(0, 1) : batch, applier, pending);
      if (responses == null) {
        return;
      }
      List<QueuedCommand<?>> applied = batch.subList(0, responses.size());
      Expiries expired = expiries.plus(applier.expiries());
      if (!expired.equals(expiries) && !state.backupNotes().isEmpty()) {
        // After a crash, the backup must still tell these revisions from clients' writes.
        pending.addMeta(expired.row(StoreState.BACKUP_BUCKET));
      }
      if (pending.isEmpty()) {
        commitWithoutChanges(pending, applied);
      } else {
        append(pending, applied);
      }
      expiries = expired;
      applier.count(metrics);
      responses.forEach(Runnable::run);
      applied.clear();
    }
  }

  private Applier.Renewals renewals() {
    if (failover != null && failover.renewsByNotice()) {
      return Applier.Renewals.NOTICE;
    }
    return revisionLog instanceof SharedLog ? Applier.Renewals.ROW : Applier.Renewals.PRIVATE;
  }

  /**
   * Applies commands until the pending batch is as large as a transaction may be, or compacts: the
   * listener of commits has to see each compaction (M-5).
   *
   * @return what responds to each of them; null if the batch lost a command that failed halfway,
   *     and the others are to be applied again
   */
  private @Nullable List<Runnable> apply(
      List<QueuedCommand<?>> batch, Applier applier, PendingBatch pending) throws LogException {
    List<Runnable> responses = new ArrayList<>(batch.size());
    for (QueuedCommand<?> queued : batch) {
      if (pending.bytes() > BATCH_BYTES_MAX
          || pending.compactRevision() > state.head().compactRevision()) {
        break;
      }
      try {
        responses.add(applyOne(queued, applier));
      } catch (ResponseRows.NoMemory e) {
        log.atWarn()
            .addKeyValue("error", e.getStatus().getDescription())
            .log("refused a write whose answer needs too much memory");
        drop(
            batch,
            queued,
            e.temporary() ? EtcdError.TOO_MANY_REQUESTS : EtcdError.REQUEST_TOO_LARGE);
        return null;
      } catch (FollowApplier.Mismatch e) {
        log.atError().addKeyValue("error", e.getMessage()).log("the source differs from the copy");
        drop(batch, queued, EtcdError.CORRUPT);
        return null;
      } catch (RuntimeException e) {
        log.atError().setCause(e).log("a request could not be evaluated");
        drop(batch, queued, EtcdError.INTERNAL);
        return null;
      }
    }
    return responses;
  }

  /** Applies a command. Returns what responds to its client, once the batch is committed. */
  private static <R> Runnable applyOne(QueuedCommand<R> queued, Applier applier)
      throws LogException {
    try {
      R response = applier.apply(queued.command(), queued.caller());
      return () -> queued.respond(response);
    } catch (EtcdException rejection) {
      return () -> queued.reject(rejection);
    }
  }

  /** Appends a batch and publishes it. */
  private void append(PendingBatch pending, List<QueuedCommand<?>> applied)
      throws LogException, InterruptedException {
    if (failover != null) {
      failover.rowsToAppend().forEach(pending::addMeta);
    }
    long time = pending.changes().isEmpty() ? 0 : clock.next();
    Batch batch = pending.batch(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE), time);
    long started = System.nanoTime();
    boolean published = appendUntilKnown(batch, applied);
    outage.over();
    failingSinceNanos = null;
    grace.committed();
    metrics.committed(System.nanoTime() - started, applied.size(), batch.rows().size());
    clock.stored(time);
    if (!published) {
      Head before = state.head();
      if (failover != null) {
        failover.appended(before, batch);
      }
      state.meta().commit();
      state.publish(before.after(batch), pending.changes());
    }
  }

  /**
   * Appends a batch. If the connection is lost during the commit, the same batch is appended again:
   * its token and the head's position tell whether it is in the log.
   *
   * @param waiting the batch's commands. They are answered and removed if the outcome can't be
   *     found out
   * @return whether a recovery came in between, so that the batch was read back from the log and is
   *     published already
   */
  private boolean appendUntilKnown(Batch batch, List<QueuedCommand<?>> waiting)
      throws LogException, InterruptedException {
    boolean unknown = false;
    boolean recovering = false;
    while (true) {
      try {
        if (recovering) {
          appendAfterRecovery(batch);
        } else {
          revisionLog.append(batch);
        }
        return recovering;
      } catch (LogException.UnknownOutcome e) {
        unknown = true;
        awaitRetry(e, waiting);
      } catch (LogException.ServerChanged | LogException.Rewound e) {
        if (!unknown) {
          throw e;
        }
        reader.requireRecovery(e);
        state.rollback();
        recovering = true;
        awaitRetry(e, waiting);
      } catch (LogException.Unavailable | LogException.Full e) {
        if (!unknown) {
          throw e;
        }
        awaitRetry(e, waiting);
      } catch (LogException.Conflict | LogException.Pruned e) {
        if (unknown && !(recovering && e instanceof LogException.Conflict)) {
          outcomeLost(waiting);
        }
        throw e;
      }
    }
  }

  /**
   * Resolves a batch that was sent to the former server. The standby may have received it, or
   * another instance may have replayed it. Otherwise it can never reach the log, unless the head
   * hasn't moved.
   */
  private void appendAfterRecovery(Batch batch) throws LogException, InterruptedException {
    reader.recoverIfDue();
    if (state.head().position() < batch.expectedPosition()) {
      throw new LogException.Conflict("the batches before this one are lost");
    }
    revisionLog.append(batch);
    reader.sync(false);
  }

  /**
   * Waits before a batch of unknown outcome is appended again, as long as a client waits for it. If
   * no client does, it may still be in the log: the next batch then finds it as if another instance
   * had written it.
   */
  private void awaitRetry(LogException e, List<QueuedCommand<?>> waiting)
      throws LogException.Unavailable, InterruptedException {
    pauseAfter(e);
    if (waiting.stream().allMatch(QueuedCommand::closed)) {
      throw new LogException.Unavailable("a batch whose outcome nobody waits for any more", e);
    }
  }

  /** Other instances have written since, so the token no longer shows the outcome (T-9). */
  private static void outcomeLost(List<QueuedCommand<?>> waiting) {
    log.atWarn()
        .addKeyValue("requests", waiting.size())
        .log("the connection was lost during a commit and its outcome cannot be found out");
    QueuedCommand.failAll(waiting, EtcdError.TIMED_OUT);
    waiting.clear();
  }

  /** Notes that the database failed, and pauses before the next attempt. */
  private void pauseAfter(LogException e) throws InterruptedException {
    metrics.commitFailed();
    if (failingSinceNanos == null) {
      failingSinceNanos = hostClock.nanoTime();
    }
    outage.failed(e);
    if (failover != null) {
      failover.failed(e);
    }
    grace.failed();
    if (stopping) {
      throw new InterruptedException();
    }
    TimeUnit.MILLISECONDS.sleep(RETRY_AFTER.toMillis());
  }

  private void commitWithoutChanges(PendingBatch pending, List<QueuedCommand<?>> applied)
      throws LogException, InterruptedException {
    if (grace.inOutage()) {
      boolean appended = tryEmptyAppend(pending, applied);
      if (appended) {
        return;
      }
    }
    proveCurrent(applied);
    state.meta().commit();
  }

  /**
   * Appends a batch without changes, because only an append shows that an outage is over. Returns
   * false if the disk is still full. Reads continue then.
   */
  private boolean tryEmptyAppend(PendingBatch pending, List<QueuedCommand<?>> applied)
      throws LogException, InterruptedException {
    try {
      append(pending, applied);
      return true;
    } catch (LogException.Full e) {
      noSpace(e);
      return false;
    }
  }

  /** Rejects a command that failed halfway, so that the others can go on without it. */
  private void drop(List<QueuedCommand<?>> batch, QueuedCommand<?> command, EtcdError error) {
    state.rollback();
    command.fail(error.exception());
    batch.remove(command);
  }

  /** A batch without changes is answered from this view, so the view has to be the newest. */
  private void proveCurrent(List<QueuedCommand<?>> batch) throws LogException {
    boolean answersClients =
        batch.stream().anyMatch(queued -> !(queued.command() instanceof Command.ExpireLeases));
    if (answersClients && reader.isOutdated()) {
      throw new LogException.Conflict("another instance has written");
    }
  }
}
