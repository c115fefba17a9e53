package dev.rowan.store.host;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Background work in short steps with pauses between them. One run is under way at a time. Any
 * thread may start it; the steps run one after the other on threads that may block.
 */
public final class PacedJob {
  private final Step step;
  private final Executor executor;
  private final ScheduledExecutorService timer;
  private final AtomicBoolean running = new AtomicBoolean();

  /** One step of the work. */
  public interface Step {
    /** Returns the pause before the next step; null if the run has ended. */
    @Nullable Duration run();
  }

  public PacedJob(Step step, Executor executor, ScheduledExecutorService timer) {
    this.step = step;
    this.executor = executor;
    this.timer = timer;
  }

  /** Starts a run unless one is under way. Never waits. */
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
      // A store that stops closes its log under the step.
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
      // The threads are busy or closed. The next start continues the work.
      running.set(false);
    }
  }
}
