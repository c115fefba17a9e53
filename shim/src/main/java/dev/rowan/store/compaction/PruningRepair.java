package dev.rowan.store.compaction;

import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.host.Host;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats the pruning that the database lost in a failover. The affected rows are back in the log,
 * but are missing from both the index and the history. Pruning a key's tombstone before its older
 * rows would resurrect the key at the next startup. Regular pruning and history reads therefore
 * wait for the repair, but writes don't. Thread-safe.
 */
public final class PruningRepair {
  private static final Logger LOG = LoggerFactory.getLogger(PruningRepair.class);

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  /** How long a history read waits for the repair. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(5);

  private final CommitLog log;
  private final StoreState state;
  private final RowRemoval removal;
  private final IntSupplier serverChanges;
  private final Steps steps;
  private final Host host;

  /** The number of database server changes as of the last completed repair. */
  private volatile int repaired;

  private volatile CompletableFuture<?> running = CompletableFuture.completedFuture(null);
  private volatile @Nullable Thread thread;
  private volatile boolean closed;

  /**
   * Runs a step between two batches and waits for it to finish. The step doesn't run if the log has
   * diverged from the known head.
   */
  interface Steps {
    int run(Sequencer.Task<Integer> step) throws InterruptedException;
  }

  PruningRepair(
      CommitLog log,
      StoreState state,
      RowRemoval removal,
      IntSupplier serverChanges,
      Steps steps,
      Host host) {
    this.log = log;
    this.state = state;
    this.removal = removal;
    this.serverChanges = serverChanges;
    this.steps = steps;
    this.host = host;
  }

  private boolean isDue() {
    return repaired != serverChanges.getAsInt();
  }

  /** Starts the repair in the background if it is due, and returns whether it is. */
  public boolean startIfDue() {
    boolean due = isDue();
    if (due) {
      start();
    }
    return due;
  }

  private synchronized void start() {
    if (running.isDone() && !closed) {
      var done = new CompletableFuture<Void>();
      running = done;
      Thread started = host.named("rowan-repair", () -> run(done));
      // Use a daemon thread, because it may be blocked on an unresponsive database.
      started.setDaemon(true);
      thread = started;
      started.start();
    }
  }

  /** Waits briefly for the repair, and fails if it still hasn't completed. */
  public void await() throws LogException {
    if (startIfDue()) {
      running.copy().completeOnTimeout(null, WAIT_MAX.toNanos(), TimeUnit.NANOSECONDS).join();
    }
    if (isDue()) {
      throw new LogException.Unavailable(
          "the history is being checked after a failover", new TimeoutException());
    }
  }

  private void run(CompletableFuture<Void> done) {
    try {
      while (isDue() && !closed) {
        try {
          attempt();
        } catch (LogException | RuntimeException e) {
          LOG.debug("retrying the pruning repair", e);
          Thread.sleep(RETRY_AFTER);
        }
      }
    } catch (InterruptedException e) {
      LOG.trace("the store is closing");
    } finally {
      done.complete(null);
    }
  }

  private void attempt() throws LogException, InterruptedException {
    int changes = serverChanges.getAsInt();
    int reloads = state.reloads();
    var rows = new UnindexedRows(state.index().view(), removal::keeps);
    if (state.head().compactRevision() > 0) {
      var _ = log.load(rows);
    }
    for (int done = 0; done < rows.size(); ) {
      int from = done;
      int to = Math.min(rows.size(), from + LogMaintenance.PRUNE_ROWS_MAX);
      // Skip the removal if there has been another failover, because the rows may be live again.
      int removed =
          steps.run(() ->
              changes == serverChanges.getAsInt() && reloads == state.reloads()
                  ? removal.remove(rows.ids(from, to), rows.ends(from, to))
                  : 0);
      if (removed == 0) {
        return;
      }
      done += removed;
    }
    repaired = changes;
    if (rows.size() > 0) {
      LOG.atInfo()
          .addKeyValue("rows", rows.size())
          .log("repeated the pruning that the database lost in a failover");
    }
  }

  synchronized void close() {
    closed = true;
    Thread started = thread;
    if (started != null) {
      started.interrupt();
    }
  }
}
