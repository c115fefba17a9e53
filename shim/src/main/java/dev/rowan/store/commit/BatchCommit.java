package dev.rowan.store.commit;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.etcdserverpb.LeaseGrantResponse;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.store.apply.AnswerRows;
import dev.rowan.store.apply.Applier;
import dev.rowan.store.apply.Command;
import dev.rowan.store.apply.PendingBatch;
import dev.rowan.store.apply.StoreState;
import dev.rowan.telemetry.metrics.Metrics;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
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

  private final RevisionLog revisionLog;
  private final StoreState state;
  private final Publisher publisher;
  private final LogReader reader;
  private final Turns turns;
  private final BatchAppend appends;
  private final LeaseGrace grace;
  private final Identity identity;
  private final Metrics metrics;
  private final CommitClock clock;
  private final AtomicBoolean foundNoSpace = new AtomicBoolean();
  private volatile Forwarding forwarding = Forwarding.NONE;

  BatchCommit(
      RevisionLog revisionLog,
      StoreState state,
      Publisher publisher,
      LogReader reader,
      Turns turns,
      BatchAppend appends,
      LeaseGrace grace,
      Identity identity,
      Metrics metrics,
      CommitClock clock) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.publisher = publisher;
    this.reader = reader;
    this.turns = turns;
    this.appends = appends;
    this.grace = grace;
    this.identity = identity;
    this.metrics = metrics;
    this.clock = clock;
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
        turns.catchUp();
        if (overtaken) {
          reader.sync(true);
          overtaken = false;
        }
        attempt(batch, oneByOne);
      } catch (LogException.Conflict | LogException.Pruned e) {
        overtaken = true;
        giveWay();
      } catch (LogException.Full e) {
        refuseForSpace(batch, e);
      } catch (LogException.Refused e) {
        oneByOne = searchRefused(batch, oneByOne, e);
      } catch (LogException.Unavailable | LogException.UnknownOutcome e) {
        awaitLog(batch, e);
      }
    }
  }

  /** Another instance was first. */
  private void giveWay() {
    state.rollback();
    turns.contended();
    metrics.commitConflicted();
  }

  /** Refuses the writes of a batch. If it has none, refuses its renewals, which need space too. */
  private void refuseForSpace(List<QueuedCommand<?>> batch, LogException.Full e) {
    state.rollback();
    noSpace(e);
    if (!refuse(batch, command -> !Command.repeatable(command))
        && !refuse(batch, Command::renews)) {
      refuse(batch, command -> true);
    }
  }

  /** Whether an append found no space since the last call. */
  boolean foundNoSpace() {
    return foundNoSpace.getAndSet(false);
  }

  private void noSpace(LogException.Full e) {
    foundNoSpace.set(true);
    grace.failed();
    appends.outage().failed(e);
  }

  /** Refuses the commands that match. Returns false if there are none. */
  private static boolean refuse(List<QueuedCommand<?>> batch, Predicate<Command<?>> which) {
    List<QueuedCommand<?>> refused =
        batch.stream().filter(queued -> which.test(queued.command())).toList();
    batch.removeIf(queued -> which.test(queued.command()));
    QueuedCommand.failAll(refused, EtcdError.NO_SPACE);
    return !refused.isEmpty();
  }

  /**
   * Refuses the command that the database refuses, once it is known.
   *
   * @param oneByOne whether the batch's first command was tried alone
   * @return whether to try the commands one by one until that command is found
   */
  private boolean searchRefused(
      List<QueuedCommand<?>> batch, boolean oneByOne, LogException.Refused e) {
    state.rollback();
    if (!oneByOne && batch.size() > 1) {
      return true;
    }
    log.atWarn().addKeyValue("error", e.getMessage()).log("the database refuses a request");
    batch.removeFirst().fail(EtcdError.REFUSED.exception());
    return false;
  }

  /**
   * Pauses after a query without an answer: {@link BatchAppend} finds out the outcome of appends.
   * Drops the commands for which no client waits any more.
   */
  private void awaitLog(List<QueuedCommand<?>> batch, LogException e) throws InterruptedException {
    state.rollback();
    forwarding.takeBack(batch);
    if (!batch.isEmpty()) {
      appends.unavailable(e);
      batch.removeIf(QueuedCommand::closed);
    }
  }

  /**
   * Commits as many of the batch's first commands as one transaction should hold.
   *
   * @param one whether to take one only, to find the one that the database refuses
   */
  private void attempt(List<QueuedCommand<?>> batch, boolean one)
      throws LogException, InterruptedException {
    grace.excuse();
    try (PendingBatch pending = state.newBatch()) {
      List<Object> outcomes = apply(one ? batch.subList(0, 1) : batch, pending);
      if (outcomes != null) {
        finish(pending, batch.subList(0, outcomes.size()), outcomes);
      }
    }
  }

  /** Appends a batch and answers its commands, which leave the list. */
  private void finish(PendingBatch pending, List<QueuedCommand<?>> applied, List<Object> outcomes)
      throws LogException, InterruptedException {
    if (!pending.isEmpty()) {
      append(pending, applied);
    } else if (!grace.lasts() || !outageEnds(pending, applied)) {
      proveCurrent(applied);
      state.meta().commit();
    }
    for (int i = 0; i < outcomes.size(); i++) {
      count(applied.get(i).command(), outcomes.get(i));
      applied.get(i).answer(outcomes.get(i));
    }
    applied.clear();
  }

  private void append(PendingBatch pending, List<QueuedCommand<?>> applied)
      throws LogException, InterruptedException {
    long time = pending.changes().isEmpty() ? 0 : clock.next();
    Batch rows = pending.batch(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE), time);
    appends.append(rows, applied);
    clock.stored(time);
    publisher.publish(pending, rows);
  }

  /**
   * Appends a batch without changes, because only an append shows that an outage is over. Returns
   * false if the disk is still full. Reads continue then.
   */
  private boolean outageEnds(PendingBatch pending, List<QueuedCommand<?>> applied)
      throws LogException, InterruptedException {
    try {
      append(pending, applied);
      return true;
    } catch (LogException.Full e) {
      noSpace(e);
      return false;
    }
  }

  /**
   * Applies commands until the pending batch is as large as a transaction may be, or compacts: the
   * listener of commits has to see each compaction (M-5).
   *
   * @return their outcomes; null if the batch lost a command that failed halfway, and the others
   *     are to be applied again
   */
  private @Nullable List<Object> apply(List<QueuedCommand<?>> batch, PendingBatch pending)
      throws LogException {
    Applier applier = new Applier(pending, identity, revisionLog.shared());
    List<Object> outcomes = new ArrayList<>(batch.size());
    for (QueuedCommand<?> queued : batch) {
      if (pending.bytes() > BATCH_BYTES_MAX
          || pending.compactRevision() > state.head().compactRevision()) {
        break;
      }
      try {
        outcomes.add(applier.apply(queued.command(), queued.caller()));
      } catch (EtcdException refusal) {
        outcomes.add(refusal);
      } catch (AnswerRows.NoMemory e) {
        log.atWarn()
            .addKeyValue("error", e.getStatus().getDescription())
            .log("refused a write whose answer needs too much memory");
        drop(
            batch,
            queued,
            e.temporary() ? EtcdError.TOO_MANY_REQUESTS : EtcdError.REQUEST_TOO_LARGE);
        return null;
      } catch (RuntimeException e) {
        log.atError().setCause(e).log("a request could not be evaluated");
        drop(batch, queued, EtcdError.INTERNAL);
        return null;
      }
    }
    return outcomes;
  }

  /** Refuses a command that failed halfway, so that the others can go on without it. */
  private void drop(List<QueuedCommand<?>> batch, QueuedCommand<?> command, EtcdError error) {
    state.rollback();
    command.fail(error.exception());
    batch.remove(command);
  }

  /** A batch without changes is answered from this view, so the view has to be the newest. */
  private void proveCurrent(List<QueuedCommand<?>> batch) throws LogException {
    boolean answersClients =
        batch.stream().anyMatch(queued -> !(queued.command() instanceof Command.ExpireLeases));
    if (answersClients && revisionLog.shared() && moved(state.head(), revisionLog.head())) {
      throw new LogException.Conflict("another instance has written");
    }
  }

  /** Whether a log has left a head: another instance appended, or the database went backwards. */
  static boolean moved(Head from, Head to) {
    return from.position() != to.position() || from.token() != to.token();
  }

  private void count(Command<?> command, Object outcome) {
    if (outcome instanceof EtcdException) {
      return;
    }
    switch (command) {
      case Command.Txn _ -> {
        if (((TxnResponse) outcome).getResponsesCount() > 1) {
          metrics.multiOpTxn();
        }
      }
      case Command.LeaseGrant _ -> metrics.leaseGranted(((LeaseGrantResponse) outcome).getTTL());
      case Command.LeaseKeepAlive _ -> {
        if (((LeaseKeepAliveResponse) outcome).getTTL() > 0) {
          metrics.leaseRenewed();
        }
      }
      case Command.LeaseRevoke _ -> metrics.leaseRevoked();
      case Command.ExpireLeases _ -> metrics.leasesExpired((Integer) outcome);
      default -> {}
    }
  }
}
