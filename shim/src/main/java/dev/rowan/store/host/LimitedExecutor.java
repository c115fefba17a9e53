package dev.rowan.store.host;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks in submission order on a limited number of another executor's threads. Thread-safe.
 */
final class LimitedExecutor implements Executor {
  private final Executor threads;
  private final int runningMax;
  private final int waitingMax;

  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private int running;

  LimitedExecutor(Executor threads, int runningMax, int waitingMax) {
    this.threads = threads;
    this.runningMax = runningMax;
    this.waitingMax = waitingMax;
  }

  @Override
  public synchronized void execute(Runnable task) {
    if (running < runningMax) {
      threads.execute(() -> runFrom(task));
      running++;
    } else if (waiting.size() < waitingMax) {
      waiting.add(task);
    } else {
      throw new RejectedExecutionException("too many tasks are queued");
    }
  }

  /** Drops the tasks that haven't started. */
  synchronized void clear() {
    waiting.clear();
  }

  private void runFrom(Runnable first) {
    for (Runnable task = first; task != null; task = next()) {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        // The exception isn't rethrown, because this thread must go on to run the queued tasks.
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
      }
    }
  }

  private synchronized @Nullable Runnable next() {
    Runnable task = waiting.poll();
    if (task == null) {
      running--;
    }
    return task;
  }
}
