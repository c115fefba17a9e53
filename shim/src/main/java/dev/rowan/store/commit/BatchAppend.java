package dev.rowan.store.commit;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends a batch to the log until its outcome is known. If the connection is lost during the
 * commit, the same batch is appended again: its token and the head's position tell whether it is in
 * the log. Runs on the sequencer's thread.
 */
final class BatchAppend {
  private static final Logger log = LoggerFactory.getLogger(BatchAppend.class);

  /** Pause before a database that failed is asked again. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(50);

  private final RevisionLog revisionLog;
  private final LeaseGrace grace;
  private final Metrics metrics;
  private final BooleanSupplier stopping;
  private final OutageLog outage = new OutageLog("writes", System::nanoTime);

  /**
   * Appends to a log.
   *
   * @param stopping whether a database that failed is not asked again
   */
  BatchAppend(
      RevisionLog revisionLog, LeaseGrace grace, Metrics metrics, BooleanSupplier stopping) {
    this.revisionLog = revisionLog;
    this.grace = grace;
    this.metrics = metrics;
    this.stopping = stopping;
  }

  /** Logs outages of the database for writes. */
  OutageLog outage() {
    return outage;
  }

  /**
   * Appends a batch.
   *
   * @param waiting the batch's commands. They are answered and removed if the outcome can't be
   *     found out
   */
  void append(Batch batch, List<QueuedCommand<?>> waiting)
      throws LogException, InterruptedException {
    long started = System.nanoTime();
    boolean unknown = false;
    while (true) {
      try {
        revisionLog.append(batch);
        break;
      } catch (LogException.UnknownOutcome e) {
        unknown = true;
        awaitRetry(e, waiting);
      } catch (LogException.Unavailable | LogException.Full e) {
        if (!unknown) {
          throw e;
        }
        awaitRetry(e, waiting);
      } catch (LogException.Conflict | LogException.Pruned e) {
        if (unknown) {
          outcomeLost(waiting);
        }
        throw e;
      }
    }
    outage.over();
    grace.committed();
    metrics.committed(System.nanoTime() - started, waiting.size(), batch.rows().size());
  }

  /**
   * Waits before a batch of unknown outcome is appended again, as long as a client waits for it. If
   * no client does, it may still be in the log: the next batch then finds it as if another instance
   * had written it.
   */
  private void awaitRetry(LogException e, List<QueuedCommand<?>> waiting)
      throws LogException.Unavailable, InterruptedException {
    unavailable(e);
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
  void unavailable(LogException e) throws InterruptedException {
    metrics.commitFailed();
    outage.failed(e);
    grace.failed();
    if (stopping.getAsBoolean()) {
      throw new InterruptedException();
    }
    TimeUnit.MILLISECONDS.sleep(RETRY_AFTER.toMillis());
  }
}
