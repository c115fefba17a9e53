package dev.rowan.store.host;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A background job that runs in short steps with pauses in between. Only one run is in progress at
 * a time. Any thread may start a run, and its steps execute sequentially on threads that are
 * allowed to block.
 */
public final class PacedJob {
  private final Step step;
  private final Executor executor;
  private final ScheduledExecutorService timer;
  private final AtomicBoolean running = new AtomicBoolean();

  /** One step of the work. */
  public interface Step {
    /**
     * Runs the step, and returns the pause before the next one, or null if the run has finished.
     */
    @Nullable Duration run();
  }

  public PacedJob(Step step, Executor executor, ScheduledExecutorService timer) {
    this.step = step;
    this.executor = executor;
    this.timer = timer;
  }

  /** Starts a run unless one is already in progress. Never blocks. */
  public void start() {
    if (running.compareAndSet(false, true)) {
      continueAfter(Duration.ZERO);
    }
  }

  private void step() {
    Duration pause = null;
    try {
      pause = step.run();
    } catch (RuntimeException e) {
      // During shutdown, the store may close its log while a step is running.
      if (!timer.isShutdown()) {
        throw e;
      }
    } finally {
      continueAfter(pause);
    }
  }

  private void continueAfter(@Nullable Duration pause) {
    try {
      if (pause == null) {
        running.set(false);
      } else if (pause.isZero()) {
        executor.execute(this::step);
      } else {
        var _ =
            timer.schedule(
                () -> continueAfter(Duration.ZERO), pause.toNanos(), TimeUnit.NANOSECONDS);
      }
    } catch (RejectedExecutionException e) {
      // The executor is saturated or shut down. The next call to start() resumes the work.
      running.set(false);
    }
  }
}
