package dev.rowan.store.commit;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.LogException;
import dev.rowan.store.log.Outcome;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.QueuedWork;
import dev.rowan.telemetry.tracing.CallTrace;
import java.util.concurrent.CompletableFuture;

/** A queued task that runs between two batches. */
final class QueuedTask<R> extends QueuedWork {
  private final Sequencer.Task<R> task;
  private final CompletableFuture<R> result = new CompletableFuture<>();

  QueuedTask(Sequencer.Task<R> task, long deadlineNanos) {
    super(deadlineNanos, CallTrace.NONE);
    this.task = task;
  }

  CompletableFuture<R> result() {
    return result;
  }

  Outcome run() throws LogException {
    R value = task.run();
    if (claim()) {
      result.complete(value);
    }
    return Outcome.COMMITTED;
  }

  @Override
  public int sizeBytes() {
    return Command.OVERHEAD_BYTES;
  }

  @Override
  public boolean closed() {
    return claimed();
  }

  @Override
  protected void respondWithError(EtcdException error) {
    result.completeExceptionally(error);
  }
}
