package dev.rowan.features.mirror.copy;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceLostException;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.host.TimedCall;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.store.request.WaitingRead;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the source for its current and compact revisions, both periodically and for linearizable
 * reads. One poll serves all pending reads. The responses also drive member selection, lag
 * measurement and compaction detection. {@link #step} runs on the thread {@code
 * rowan-follow-revision}.
 */
public final class SourcePoller {
  private static final Logger log = LoggerFactory.getLogger(SourcePoller.class);

  private final LocalCopy copy;
  private final Source source;
  private final Lag lag;
  private final MirrorTiming timing;
  private final Supplier<Executor> home;
  private final Loop loop;
  private final Queue<WaitingRead> waiting = new ConcurrentLinkedQueue<>();
  private final Set<WaitingRead> pending = ConcurrentHashMap.newKeySet();

  /** The source's compact revision, which the mirror may not have reached yet. */
  private long compactRevision = -1;

  /** The duration of the last poll, whether or not it got a response. */
  private long lastPollNanos;

  private Deadline renewalsCheck;
  private Deadline nextSearch;
  private long takeovers;
  private @Nullable SourceClient announced;
  private volatile boolean leaderless;

  public SourcePoller(
      LocalCopy copy,
      Source source,
      Lag lag,
      MirrorTiming timing,
      Supplier<Executor> home,
      Loop loop) {
    this.copy = copy;
    this.source = source;
    this.lag = lag;
    this.timing = timing;
    this.home = home;
    this.loop = loop;
    renewalsCheck = timing.clock().after(timing.poll());
    nextSearch = renewalsCheck;
  }

  /**
   * Runs a read once the mirror has caught up with the source's current revision. May be called
   * from any thread, and doesn't block.
   */
  public void whenCurrent(LinearizableRead read) {
    Ownership ownership = copy.ownership();
    if (!MirrorRows.follows(ownership) && copy.revision() >= ownership.getTakenRevision()) {
      read.run();
      return;
    }
    WaitingRead queued = new WaitingRead(read, home.get(), timing.requestDeadline().nanos());
    pending.add(queued);
    waiting.add(queued);
    loop.wake();
  }

  /** Rejects reads whose deadline has passed. Implements {@link Deadlines.WaitingCalls}. */
  public long rejectLate(long nowNanos) {
    pending.removeIf(WaitingRead::claimed);
    return TimedCall.failLate(pending, nowNanos);
  }

  public Duration step() throws InterruptedException {
    List<WaitingRead> reads = new ArrayList<>();
    for (WaitingRead read = waiting.poll(); read != null; read = waiting.poll()) {
      if (!read.claimed()) {
        reads.add(read);
      }
    }
    Ownership ownership = copy.ownership();
    if (!MirrorRows.follows(ownership)) {
      lag.clear();
      leaderless = false;
      runAfter(copy.awaitRevision(ownership, ownership.getTakenRevision()), reads);
      return timing.compare();
    }
    try {
      SourceClient.Position position = pollPosition(ownership);
      leaderless = false;
      if (copy.divergence.isRecorded()) {
        // The source may have diverged from the mirror, so equal revisions don't imply equal data.
        // The reads wait until the source's events have been compared with the mirror's.
        waiting.addAll(reads);
        return timing.retry();
      }
      runAfter(copy.awaitRevision(ownership, position), reads);
      return timing.poll();
    } catch (StatusRuntimeException e) {
      waiting.addAll(reads);
      leaderless = lag.oldestPollAge().compareTo(timing.answerMax()) >= 0;
      if (SourceClient.needsLogin(e)) {
        SourceMonitor.noteAuthentication(copy, ownership, true);
      }
      throw e;
    }
  }

  /**
   * Returns whether all members have been unresponsive for longer than a leader election takes. May
   * be called from any thread.
   */
  public boolean isLeaderless() {
    return leaderless;
  }

  /**
   * Runs the reads once the mirror has caught up. If that takes too long, the deadline timer
   * rejects them.
   */
  private void runAfter(CompletableFuture<Void> reached, List<WaitingRead> reads) {
    var _ =
        reached.whenComplete((_, failure) -> {
          if (failure == null) {
            reads.forEach(this::runOnCallerExecutor);
          } else if (SourceClient.is(failure, EtcdError.OWNER_CHANGED)) {
            reads.forEach(read -> read.fail(EtcdError.OWNER_CHANGED.exception()));
          }
        });
  }

  private void runOnCallerExecutor(WaitingRead read) {
    pending.remove(read);
    try {
      read.eventLoop().execute(read::run);
    } catch (RejectedExecutionException e) {
      read.fail(EtcdError.STOPPED.exception());
    }
  }

  /** Polls the current member, and fails over to another member on an error. */
  private SourceClient.Position pollPosition(Ownership ownership) throws InterruptedException {
    lag.pollSent();
    try {
      SourceClient chosen = source.chosen();
      if (chosen != null) {
        try {
          return pollCandidate(ownership);
        } catch (StatusRuntimeException | SourceLostException e) {
          if (SourceClient.needsLogin(e)) {
            throw e;
          }
          // Even a response from another cluster isn't fatal here. The member may have been
          // replaced, and its address reassigned to that cluster.
          log.atInfo()
              .addKeyValue("url", chosen)
              .addKeyValue(
                  "error",
                  e instanceof SourceLostException lost ? lost.reason : SourceClient.describe(e))
              .log("a member of the source has failed");
        }
      }
      return pollCandidate(ownership);
    } catch (SourceLostException e) {
      // After a takeover, the store assigns its own revisions, so a mismatch with the source is
      // expected.
      if (BlockingCalls.await(copy.currentOwnership()).getTakeovers() == ownership.getTakeovers()) {
        throw e;
      }
      throw EtcdError.OWNER_CHANGED.exception();
    }
  }

  /**
   * Polls a candidate member, with a longer timeout if the last poll was slow. Otherwise no member
   * of an overloaded source would ever be considered healthy.
   */
  private SourceClient.Position pollCandidate(Ownership ownership) throws InterruptedException {
    long answerNanos = timing.answerMax().toNanos();
    Duration atMost =
        Duration.ofNanos(
            Math.max(answerNanos, Math.min(4 * lastPollNanos, timing.requestMax().toNanos())));
    long startNanos = timing.clock().nanoTime();
    SourceClient member = null;
    try {
      member = source.candidate(ownership, atMost);
      return pollPosition(member, atMost, ownership);
    } catch (StatusRuntimeException | SourceLostException e) {
      // A snapshot download can itself delay the polls, and a change of member would abort it.
      if (member != null
          && Status.fromThrowable(e).getCode() == Status.Code.DEADLINE_EXCEEDED
          && !MirrorRows.needsRecopy(ownership)) {
        source.avoid(member);
      } else if (member != null) {
        source.failed(member);
      }
      throw e;
    } finally {
      lastPollNanos = timing.clock().nanoTime() - startNanos;
    }
  }

  private SourceClient.Position pollPosition(
      SourceClient member, Duration atMost, Ownership ownership) {
    if (takeovers != ownership.getTakeovers()) {
      takeovers = ownership.getTakeovers();
      compactRevision = -1;
    }
    long known = copy.revision();
    SourceClient.Position position =
        member.withTimeout(atMost).position(Math.max(compactRevision, copy.compactRevision()));
    if (position.revision() < known) {
      throw member.wentBackwards(position.revision(), known);
    }
    copy.divergence.check(position.compactRevision());
    compactRevision = position.compactRevision();
    if (member != announced) {
      checkNewestChange(member.withTimeout(atMost), known);
    }
    lag.responseReceived(position.revision());
    if (member != announced || renewalsCheck.hasPassed()) {
      renewalsCheck = timing.clock().after(timing.poll());
      member.withTimeout(atMost).checkRenewals();
    }
    source.verified(member, ownership);
    if (member.rejectsNewConnections() && nextSearch.hasPassed()) {
      nextSearch = timing.clock().after(timing.poll());
      source.replaceIfPossible(member, ownership);
    }
    if (member != announced) {
      announced = member;
      log.atInfo().addKeyValue("url", member).log("following a member of the source");
    }
    return position;
  }

  /**
   * Checks that the source has the mirror's latest change, because a restored source may have
   * reached the same revision again through different writes.
   */
  private void checkNewestChange(SourceClient member, long revision) {
    LogRow change;
    try {
      // Only a revision with a single change is checked here, because nested transactions can
      // change a key twice. The events of other revisions are compared when the watch delivers
      // them.
      change = copy.mirrorStore.onlyChange(revision);
    } catch (LogException e) {
      log.atDebug()
          .setCause(e)
          .log("could not read the latest change; only the watch will compare it with the source");
      return;
    }
    if (change != null && !member.containsChange(change)) {
      throw SourceLostException.diverged(
          ("the source's events are inconsistent with the mirror: %s has different "
                  + "contents at revision %s")
              .formatted(member, revision));
    }
  }
}
