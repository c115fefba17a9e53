package dev.rowan.store.log;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.store.host.Clock;
import dev.rowan.store.lease.Lessor;
import dev.rowan.telemetry.logging.OutageLog;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The condition of the log. It receives each success and failure, and everything that depends on an
 * outage is derived from it. Reads, writes and lack of space are distinct, because each can fail
 * while the others work.
 *
 * <pre>
 * condition             ends with         consequence
 * writes fail           an append         leases are extended; not ready after a request timeout
 * a round takes 1 s     an append         leases are extended
 * no space              an append         leases are extended; still ready, to delete and compact
 * reads fail            a read            logged
 * a poll is unanswered  a response        leases are extended after 1 s
 * heartbeats fail       a heartbeat       not ready once the others consider this instance dead
 * behind for 15 s       catching up       a leader steps down
 * </pre>
 *
 * <p>Only an append shows that writes work again, so until then even a batch without changes is
 * appended. That is the only probe.
 *
 * <p>Writes and rounds are reported on the sequencer's thread, and polls on the poller's.
 * Everything else may be called from any thread.
 */
public final class LogHealth {
  private static final Logger log = LoggerFactory.getLogger(LogHealth.class);

  /** How often the result of {@link #watch} must run. */
  public static final Duration CHECK_PERIOD = StallWatchdog.PERIOD;

  /** A round of work or a poll that takes longer than this delays lease renewals. */
  static final Duration SLOW = Duration.ofSeconds(1);

  /** How long an instance may be behind the log without advancing. */
  static final Duration STUCK_AFTER = Duration.ofSeconds(15);

  /** The purpose of a call of the log. */
  public enum Call {
    WRITE,
    /** A read for which a client or a watcher waits. */
    READ,
    /** A query for the head, for which nobody waits. */
    POLL,
    HEARTBEAT,
    PRUNING
  }

  private final Clock clock;
  private final Duration requestTimeout;
  private final LongSupplier revision;

  /** False for a quorum's log, whose member exits if it can't write its file. */
  private final boolean isDatabase;

  private final boolean isServer;
  private final OutageLog writeLog;
  private final OutageLog readLog;
  private final LeaseGrace grace;
  private final ExpiryBackoff backoff;

  private final AtomicLong rounds = new AtomicLong();
  private volatile BooleanSupplier hangs = () -> false;
  private CompletableFuture<?> probe = CompletableFuture.completedFuture(null);

  /** When the current round of work started, or when it last appended a batch. */
  private long workStartNanos;

  /** Since when writes have been failing, hanging or out of space, or 0. */
  private long delayedSinceNanos;

  /** Since when writes have been failing for another reason than a lack of space, or null. */
  private volatile @Nullable Long failingSinceNanos;

  /** When the oldest unanswered poll was sent, or 0. */
  private volatile long silentSinceNanos;

  /** The store's revision when an append last ran out of space, or -1. */
  private volatile long outOfSpaceAtRevision = -1;

  private final AtomicBoolean foundNoSpace = new AtomicBoolean();

  private volatile long heartbeatNanos;
  private volatile boolean heartbeatsFail;

  private volatile boolean missing;
  private final AtomicInteger returns = new AtomicInteger();
  private volatile Runnable missingChanged = () -> {};

  /** The position at which this instance fell behind, or -1 if it is up to date. */
  private long behindAt = -1;

  private long behindNanos;
  private volatile Runnable stuck = () -> {};

  /**
   * Creates the condition of a log that works.
   *
   * @param revision supplies the store's current revision
   */
  public LogHealth(
      CommitLog revisionLog,
      LongSupplier revision,
      Lessor leases,
      long term,
      Duration requestTimeout,
      Clock clock) {
    this.clock = clock;
    this.requestTimeout = requestTimeout;
    this.revision = revision;
    isDatabase = revisionLog instanceof DatabaseLog;
    isServer = revisionLog instanceof FailoverLog;
    writeLog = new OutageLog("writes", clock::nanoTime);
    readLog = new OutageLog("reads", clock::nanoTime);
    workStartNanos = clock.nanoTime();
    heartbeatNanos = workStartNanos;
    grace = new LeaseGrace(leases, term, workStartNanos);
    backoff = new ExpiryBackoff(clock);
  }

  /**
   * Returns the check that the timer must run periodically. It detects that the sequencer hangs,
   * and asks for a probe while writes fail, because a server that isn't ready gets no writes from
   * clients.
   *
   * @param cpuNanos supplies the CPU time of the sequencer's thread
   * @param emptyBatch queues a batch without changes
   */
  public Runnable watch(
      BooleanSupplier hasQueuedWork,
      LongSupplier cpuNanos,
      Supplier<CompletableFuture<?>> emptyBatch) {
    var watchdog = new StallWatchdog(clock, requestTimeout, rounds::get, hasQueuedWork, cpuNanos);
    hangs = watchdog::isStalled;
    return () -> {
      watchdog.check();
      if (isDatabase && failingSinceNanos != null && probe.isDone()) {
        probe = emptyBatch.get();
      }
    };
  }

  public void succeeded(Call call) {
    switch (call) {
      case WRITE -> writeSucceeded();
      case READ -> readLog.succeeded();
      case POLL -> silentSinceNanos = 0;
      case HEARTBEAT -> {
        heartbeatNanos = clock.nanoTime();
        heartbeatsFail = false;
      }
      case PRUNING -> {}
    }
  }

  /** Records a failure. May block, because of {@link #whenMissingChanges}. */
  public void failed(Call call, LogException e) {
    LogFailure failure = LogFailure.of(e);
    switch (call) {
      case WRITE -> writeFailed(failure, e);
      case HEARTBEAT -> heartbeatFailed(failure, e);
      case Call _ when failure.isResolvedByReading() -> {}
      case READ -> {
        readLog.failed(e);
        checkMissing(e);
      }
      case POLL -> checkMissing(e);
      case PRUNING -> writeLog.failed(e);
    }
  }

  private void writeSucceeded() {
    extendLeases();
    delayedSinceNanos = 0;
    failingSinceNanos = null;
    silentSinceNanos = 0;
    workStartNanos = clock.nanoTime();
    writeLog.succeeded();
    found();
  }

  private void writeFailed(LogFailure failure, LogException e) {
    checkMissing(e);
    if (failure == LogFailure.FATAL || failure == LogFailure.STALE) {
      return;
    }
    delayWrites();
    writeLog.failed(e);
    if (failure == LogFailure.FULL) {
      foundNoSpace.set(true);
      outOfSpaceAtRevision = revision.getAsLong();
      failingSinceNanos = null;
      backoff.discardUnconfirmed();
    } else if (failingSinceNanos == null) {
      failingSinceNanos = workStartNanos;
    }
  }

  private void heartbeatFailed(LogFailure failure, LogException e) {
    if (!heartbeatsFail
        && failure != LogFailure.FULL
        && clock.since(heartbeatNanos).compareTo(SharedLog.INSTANCE_TTL) >= 0) {
      heartbeatsFail = true;
      log.atWarn()
          .addKeyValue("error", e.getMessage())
          .log("the database commits nothing, so this instance is not ready");
    }
  }

  void appended(Batch batch) {
    succeeded(Call.WRITE);
    backoff.appended(batch);
  }

  /** Records which batch has failed. Only a database server limits the size of a transaction. */
  void suspect(Batch batch) {
    if (isServer) {
      backoff.failed(batch);
    }
  }

  /** Returns whether a batch must be appended even if it has no changes. */
  public boolean needsProbe() {
    return delayedSinceNanos != 0 || needsProbeFirst();
  }

  /** Returns whether the next batch must be empty, to show whether the last one was too large. */
  public boolean needsProbeFirst() {
    return backoff.needsProbe();
  }

  /** Returns the number of keys that may expire in one transaction. */
  public long expiryKeysMax() {
    return backoff.keysMax();
  }

  public void roundBegins() {
    workStartNanos = clock.nanoTime();
  }

  /**
   * Records the end of a round of the sequencer's work.
   *
   * @param appends false if another instance is the writer now. This one then won't see an outage
   *     end, and it resets all leases if it becomes the writer again
   */
  public void roundEnds(boolean appends) {
    checkSlowRound(clock.nanoTime());
    if (!appends) {
      delayedSinceNanos = 0;
    }
    rounds.incrementAndGet();
  }

  private void checkSlowRound(long now) {
    if (now - workStartNanos > SLOW.toNanos()) {
      delayWrites();
    }
  }

  private void delayWrites() {
    if (delayedSinceNanos == 0) {
      delayedSinceNanos = workStartNanos;
    }
  }

  public void pollBegins() {
    if (silentSinceNanos == 0) {
      silentSinceNanos = clock.nanoTime();
    }
  }

  /** Compensates leases for outages and elections. Runs before any command is applied. */
  public void protectLeases(long term) {
    extendLeases();
    grace.enterTerm(term);
  }

  private void extendLeases() {
    long now = clock.nanoTime();
    checkSlowRound(now);
    long silent = silentSinceNanos;
    if (delayedSinceNanos != 0) {
      grace.extend(delayedSinceNanos, now);
    } else if (silent != 0 && now - silent > SLOW.toNanos()) {
      grace.extend(silent, now);
    }
  }

  /**
   * Records how far the log and this instance have got.
   *
   * @param logPosition the maximum value if the log has diverged, which stops all instances alike
   */
  public void positions(long logPosition, long own) {
    if (logPosition <= own || logPosition == Long.MAX_VALUE) {
      behindAt = -1;
    } else if (behindAt != own) {
      behindAt = own;
      behindNanos = clock.nanoTime();
    } else if (clock.since(behindNanos).compareTo(STUCK_AFTER) >= 0) {
      behindAt = -1;
      stuck.run();
    }
  }

  /** Sets the action to repeat while this instance fails to read what others have appended. */
  public void whenStuck(Runnable action) {
    stuck = action;
  }

  /** Returns whether the store has been unable to commit for several seconds. */
  public boolean isStalled() {
    Long since = failingSinceNanos;
    return heartbeatsFail
        || hangs.getAsBoolean()
        || (isDatabase && since != null && clock.since(since).compareTo(requestTimeout) >= 0);
  }

  /** Returns whether an append has run out of space since the last write. */
  public boolean isOutOfSpace() {
    return outOfSpaceAtRevision == revision.getAsLong();
  }

  /** Returns whether an append has run out of space since the last call. */
  public boolean foundNoSpace() {
    return foundNoSpace.getAndSet(false);
  }

  /**
   * A store also counts as missing while its server is unavailable. The database may be empty when
   * it returns, which may be after this process has restarted.
   */
  private void checkMissing(LogException e) {
    if (Outages.isStoreMissing(e) || (isServer && Outages.isTransient(e))) {
      setMissing(true);
    }
  }

  /** Records that the database has answered with the expected store. */
  void found() {
    setMissing(false);
  }

  private void setMissing(boolean value) {
    if (missing != value) {
      missing = value;
      if (!value) {
        returns.incrementAndGet();
      }
      missingChanged.run();
    }
  }

  /** Returns whether the last attempt found the store missing or its database unavailable. */
  public boolean isMissing() {
    return missing;
  }

  /** Sets the action to run when {@link #isMissing} changes. The action may block. */
  public void whenMissingChanges(Runnable action) {
    missingChanged = action;
  }

  /** Returns how often the store has come back after it was missing. */
  int returns() {
    return returns.get();
  }
}
