package dev.rowan.store.maintenance;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks that keep a reader thread busy for long, such as hashing the store. It runs one at a
 * time, so that the other reader threads stay free for clients. Safe for any thread.
 */
public final class LongTasks implements Executor {
  /** The most tasks that may wait in each queue. */
  private static final int WAITING_MAX = 100;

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
   * @throws RejectedExecutionException if too many wait
   */
  @Override
  public void execute(Runnable task) {
    add(task, waiting);
  }

  /**
   * Runs a task before all those of {@link #execute}, because pruning waits for it.
   *
   * @throws RejectedExecutionException if too many wait
   */
  void executeFirst(Runnable task) {
    add(task, urgent);
  }

  private synchronized void add(Runnable task, Queue<Runnable> queue) {
    if (queue.size() >= WAITING_MAX) {
      throw new RejectedExecutionException("too many long tasks wait");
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
        // Without this, the waiting tasks would never run.
        log.atError().setCause(e).log("a long task failed");
      }
    }
  }

  private synchronized @Nullable Runnable nextTask() {
    Runnable task = urgent.isEmpty() ? waiting.poll() : urgent.poll();
    running = task != null;
    return task;
  }
}
