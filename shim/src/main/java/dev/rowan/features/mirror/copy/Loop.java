package dev.rowan.features.mirror.copy;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.features.mirror.source.SourceClient;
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
 * Runs a step repeatedly on a dedicated thread. If the source or the database fails, the loop logs
 * the outage and retries. Any other failure stops the server. Thread-safe.
 */
public final class Loop implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Loop.class);

  /** The minimum interval between log lines about the same outage. */
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

  /** How long shutdown waits for the current step to finish. */
  private static final Duration STOP_MAX = Duration.ofSeconds(1);

  /** One iteration of the loop's work, which may block. */
  public interface Step {
    /** Runs one iteration, and returns the delay until the next one. */
    Duration run() throws InterruptedException;
  }

  private final String task;
  private final Host host;
  private final Duration retry;
  private final Semaphore wakeups = new Semaphore(0);
  private final Throttle logThrottle = new Throttle(LOG_INTERVAL);
  private volatile @Nullable Thread thread;
  private volatile boolean stopping;

  /**
   * Creates a loop without starting it.
   *
   * @param task the name used for the thread and in log lines about failures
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

  /** Cuts short the delay that follows a successful step. */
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
      // The interrupt comes from close(), so the thread exits.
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
      if (logThrottle.tryAcquire()) {
        log.atWarn()
            .addKeyValue("task", task)
            .addKeyValue("error", SourceClient.describe(e))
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
