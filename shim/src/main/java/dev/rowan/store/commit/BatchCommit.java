package dev.rowan.store.commit;

import com.google.common.base.Stopwatch;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.memory.HeapCost;
import dev.rowan.base.memory.NoMemory;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogException;
import dev.rowan.store.apply.Applier;
import dev.rowan.store.apply.MirrorApplier;
import dev.rowan.store.apply.PendingBatch;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.host.Host;
import dev.rowan.store.log.LogHealth;
import dev.rowan.store.log.LogWriter;
import dev.rowan.store.log.Outcome;
import dev.rowan.store.model.LeaseExpiries;
import dev.rowan.store.quota.FairQuota;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Forwarding;
import dev.rowan.store.request.QueuedCommand;
import dev.rowan.support.Memory;
import dev.rowan.telemetry.metrics.Metrics;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits a batch of commands: applies them to a {@link PendingBatch}, appends it in one
 * transaction, publishes it, and responds to the clients. If another instance appended first, it
 * reads that instance's changes and starts over. Runs on the sequencer's thread.
 */
final class BatchCommit {
  private static final Logger log = LoggerFactory.getLogger(BatchCommit.class);

  /**
   * The maximum size of a batch in bytes. The limit applies to both its requests and its rows. A
   * larger request gets a batch of its own.
   */
  static final long BATCH_BYTES_MAX = Memory.chunkBytes(4 << 20);

  private final LogWriter writer;
  private final LogHealth health;
  private final StoreState state;
  private final @Nullable FairQuota quota;
  private final Identity identity;
  private final Metrics metrics;
  private final CommitClock clock;
  private volatile LeaseExpiries expiries;

  /** The commands of the latest attempt, as a view of the front of the batch. */
  private List<QueuedCommand<?>> applied = List.of();

  /** Whether commands are attempted one at a time, to find the one that the database rejects. */
  private boolean oneByOne;

  BatchCommit(
      LogWriter writer, StoreState state, @Nullable FairQuota quota, Identity identity, Host host) {
    this.writer = writer;
    this.health = writer.health();
    this.state = state;
    this.quota = quota;
    this.identity = identity;
    this.metrics = host.metrics();
    this.clock = new CommitClock(host.clock()::millis, host.clock()::nanoTime);
    this.expiries = LeaseExpiries.in(state.backupNotes());
  }

  /** Enables timestamps on batches, which the history requires. */
  void enableTimestamps() {
    clock.switchOn();
  }

  /** May be called from any thread. */
  LeaseExpiries expiries() {
    return expiries;
  }

  /**
   * Commits the batch, retrying until every command has an outcome or no client is waiting any
   * longer.
   *
   * @param forwarding takes over the commands if another instance has to append them
   */
  void commit(List<QueuedCommand<?>> batch, Forwarding forwarding)
      throws LogException, InterruptedException {
    writer.beginBatch();
    oneByOne = false;
    while (!batch.isEmpty()) {
      switch (writer.attempt(() -> attempt(batch))) {
        case Outcome.Committed _, Outcome.Stale _ -> {}
        case Outcome.Full _ -> rejectForSpace(batch);
        case Outcome.Refused(String reason) -> isolateRejectedCommand(batch, reason);
        case Outcome.Unknown _ -> failUnknown();
        case Outcome.Unavailable(LogException cause) -> {
          forwarding.forwardUnappended(batch);
          if (!batch.isEmpty()) {
            writer.pauseAfter(cause);
            batch.removeIf(QueuedCommand::closed);
          }
        }
      }
    }
    applied = List.of();
  }

  /** Commits as many commands from the front of the batch as fit in one transaction. */
  private Outcome attempt(List<QueuedCommand<?>> batch) throws LogException, InterruptedException {
    try (PendingBatch pending = state.newBatch()) {
      var applier =
          new Applier(pending, identity, writer.renewals(), quota, health.expiryKeysMax());
      int commandsMax = health.needsProbeFirst() ? 0 : oneByOne ? 1 : batch.size();
      List<Runnable> responses = apply(batch, commandsMax, applier, pending);
      if (responses == null) {
        return new Outcome.Stale();
      }
      applied = batch.subList(0, responses.size());
      LeaseExpiries expired = expiries.plus(applier.expiries());
      if (!expired.equals(expiries) && !state.backupNotes().isEmpty()) {
        // Persist which revisions came from lease expiry, so that the backup can distinguish them
        // from client writes even after a crash.
        pending.addMeta(expired.row(StoreState.BACKUP_BUCKET));
      }
      Outcome outcome = pending.isEmpty() ? commitWithoutChanges(pending) : append(pending);
      if (outcome instanceof Outcome.Committed) {
        expiries = expired;
        applier.count(metrics);
        responses.forEach(Runnable::run);
        applied.clear();
      }
      return outcome;
    }
  }

  /**
   * Applies commands until the pending batch reaches the transaction size limit. A compaction also
   * ends the batch, because the commit listener must see every compaction (M-5).
   *
   * @return an action for each applied command, which sends its response. Null if a command failed
   *     partway and was dropped; the remaining commands must then be applied again
   */
  private @Nullable List<Runnable> apply(
      List<QueuedCommand<?>> batch, int commandsMax, Applier applier, PendingBatch pending)
      throws LogException {
    List<Runnable> responses = new ArrayList<>(commandsMax);
    // Without this limit, queued expiries could add up to a size that has already failed.
    long changesMax = health.expiryKeysMax() / 2;
    for (QueuedCommand<?> queued : batch.subList(0, commandsMax)) {
      if (pending.heapBytes() > HeapCost.ofRevision(0, 0, BATCH_BYTES_MAX)
          || pending.changes().size() >= changesMax
          || pending.compactRevision() > state.head().compactRevision()) {
        break;
      }
      try {
        responses.add(applyOne(queued, applier));
      } catch (NoMemory e) {
        log.atWarn()
            .addKeyValue("error", e.getStatus().getDescription())
            .log("refused a write that needs too much memory");
        drop(
            batch,
            queued,
            e.temporary() ? EtcdError.TOO_MANY_REQUESTS : EtcdError.REQUEST_TOO_LARGE);
        return null;
      } catch (MirrorApplier.Mismatch e) {
        log.atError()
            .addKeyValue("error", e.getMessage())
            .log("the mirror differs from its source");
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

  /**
   * Applies a command. Returns the action that responds to its client once the batch is committed.
   */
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
  private Outcome append(PendingBatch pending) throws LogException, InterruptedException {
    writer.requiredRows().forEach(pending::addMeta);
    long time = pending.changes().isEmpty() ? 0 : clock.next();
    Batch batch = pending.batch(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE), time);
    Stopwatch stopwatch = Stopwatch.createStarted();
    Outcome outcome = writer.append(batch, () -> applied.stream().allMatch(QueuedCommand::closed));
    if (outcome instanceof Outcome.Committed(boolean published)) {
      metrics.committed(stopwatch.elapsed().toNanos(), applied.size(), batch.rows().size());
      clock.stored(time);
      if (!published) {
        state.meta().commit();
        state.publish(state.head().after(batch), pending.changes());
      }
    }
    return outcome;
  }

  /**
   * A batch without changes is appended only as a probe. Otherwise, or if there is no space for it,
   * nothing would detect a stale view, so the view is checked before clients get responses.
   */
  private Outcome commitWithoutChanges(PendingBatch pending)
      throws LogException, InterruptedException {
    if (health.needsProbe()) {
      Outcome probed = append(pending);
      if (!(probed instanceof Outcome.Full)) {
        return probed;
      }
    }
    if (!applied.stream().allMatch(queued -> Command.isPeriodic(queued.command()))) {
      writer.requireCurrentView();
    }
    state.meta().commit();
    return Outcome.COMMITTED;
  }

  /**
   * Rejects a command that failed partway, so that the rest of the batch can proceed without it.
   */
  private void drop(List<QueuedCommand<?>> batch, QueuedCommand<?> command, EtcdError error) {
    state.rollback();
    command.fail(error.exception());
    batch.remove(command);
  }

  /**
   * Rejects a batch's writes because the database is out of space. If the batch has no writes,
   * rejects its lease renewals, which also need space.
   */
  private static void rejectForSpace(List<QueuedCommand<?>> batch) {
    if (!reject(batch, command -> !Command.isIdempotent(command))
        && !reject(batch, Command::isRenewal)) {
      reject(batch, command -> true);
    }
  }

  /** Rejects the matching commands. Returns false if none matched. */
  private static boolean reject(List<QueuedCommand<?>> batch, Predicate<Command<?>> which) {
    List<QueuedCommand<?>> rejected =
        batch.stream().filter(queued -> which.test(queued.command())).toList();
    batch.removeIf(queued -> which.test(queued.command()));
    QueuedCommand.failAll(rejected, EtcdError.NO_SPACE);
    return !rejected.isEmpty();
  }

  /** Narrows down which command the database rejected, and fails it once it is identified. */
  private void isolateRejectedCommand(List<QueuedCommand<?>> batch, String reason) {
    oneByOne = !oneByOne && batch.size() > 1;
    if (!oneByOne) {
      log.atWarn().addKeyValue("error", reason).log("the database refuses a request");
      batch.removeFirst().fail(EtcdError.REFUSED.exception());
    }
  }

  private void failUnknown() {
    log.atWarn()
        .addKeyValue("requests", applied.size())
        .log("the connection was lost during a commit and its outcome cannot be found out");
    QueuedCommand.failAll(applied, EtcdError.TIMED_OUT);
    applied.clear();
  }
}
