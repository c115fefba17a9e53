package dev.rowan.store.maintenance;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks that occupy a reader thread for a long time, such as hashing the store. Only one task
 * runs at a time, so that the other reader threads remain available to clients. Thread-safe.
 */
public final class LongTasks implements Executor {
  /** The maximum number of tasks in each queue. */
  private static final int QUEUED_MAX = 100;

  private static final Logger log = LoggerFactory.getLogger(LongTasks.class);

  private final Executor readers;
  private final Queue<Runnable> urgent = new ArrayDeque<>();
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private boolean running;

  public LongTasks(Executor readers) {
    this.readers = readers;
  }

  /**
   * Runs a task on a reader thread.
   *
   * @throws RejectedExecutionException if the queue is full
   */
  @Override
  public void execute(Runnable task) {
    add(task, waiting);
  }

  /**
   * Runs a task ahead of all tasks queued by {@link #execute}. This is for tasks that pruning has
   * to wait for.
   *
   * @throws RejectedExecutionException if the queue is full
   */
  void executeFirst(Runnable task) {
    add(task, urgent);
  }

  private synchronized void add(Runnable task, Queue<Runnable> queue) {
    if (queue.size() >= QUEUED_MAX) {
      throw new RejectedExecutionException("too many long-running tasks are queued");
    }
    if (!running) {
      readers.execute(this::runAll);
      running = true;
    }
    queue.add(task);
  }

  private void runAll() {
    for (@Nullable Runnable task = nextTask(); task != null; task = nextTask()) {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        // The failure must not escape this loop, or the queued tasks would never run.
        log.atError().setCause(e).log("a long-running task failed");
      }
    }
  }

  private synchronized @Nullable Runnable nextTask() {
    Runnable task = urgent.isEmpty() ? waiting.poll() : urgent.poll();
    running = task != null;
    return task;
  }
}
