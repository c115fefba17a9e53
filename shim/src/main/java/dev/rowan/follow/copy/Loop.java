package dev.rowan.follow.copy;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.follow.source.Member;
import dev.rowan.store.host.Host;
import dev.rowan.support.Throttle;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a step on a thread of its own. If the source or the database fails, it logs the outage
 * and tries again. Any other failure ends the server. Any thread.
 */
public final class Loop implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Loop.class);

  /** Time between two log lines of one outage. */
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

  /** How long a stop waits for the step. */
  private static final Duration STOP_MAX = Duration.ofSeconds(1);

  /** One round of work, which may block. */
  public interface Step {
    /** Returns the pause until the next round. */
    Duration run() throws InterruptedException;
  }

  private final String task;
  private final Host host;
  private final Duration retry;
  private final Semaphore wakeups = new Semaphore(0);
  private final Throttle logged = new Throttle(LOG_INTERVAL);
  private volatile @Nullable Thread thread;
  private volatile boolean stopping;

  /**
   * Makes a loop that is not started yet.
   *
   * @param task names the thread, and its failures in the log
   */
  public Loop(String task, Host host, Duration retry) {
    this.task = task;
    this.host = host;
    this.retry = retry;
  }

  public void start(Step step) {
    Thread started = host.named("rowan-follow", () -> run(step));
    started.setName(started.getName() + "-" + task);
    thread = started;
    started.start();
  }

  /** Ends the pause after a step that succeeded. */
  public void wake() {
    if (wakeups.availablePermits() == 0) {
      wakeups.release();
    }
  }

  private void run(Step step) {
    try {
      while (!stopping) {
        runOnce(step);
      }
    } catch (InterruptedException e) {
      // close() asks to stop.
    } catch (RuntimeException | Error e) {
      if (!stopping) {
        host.failed().accept(e);
      }
    }
  }

  private void runOnce(Step step) throws InterruptedException {
    try {
      wakeups.drainPermits();
      boolean _ = wakeups.tryAcquire(step.run().toNanos(), TimeUnit.NANOSECONDS);
    } catch (StatusRuntimeException e) {
      if (stopping) {
        return;
      }
      if (logged.passes()) {
        log.atWarn()
            .addKeyValue("task", task)
            .addKeyValue("error", Member.describe(e))
            .log("following the source failed; it is tried again");
      }
      TimeUnit.NANOSECONDS.sleep(retry.toNanos());
    }
  }

  @Override
  public void close() {
    stopping = true;
    Thread running = thread;
    if (running != null) {
      running.interrupt();
      Uninterruptibles.joinUninterruptibly(running, STOP_MAX);
    }
  }
}
