package dev.rowan.features.mirror;

import dev.rowan.store.host.Clock;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The clock shared by all servers in one simulation run. It advances while the run waits for a
 * result, and is paused during each step. A busy machine therefore can't make a switch time out or
 * a lease expire during a step; only an injected fault can. Thread-safe.
 */
final class SimulatedClock implements Clock, AutoCloseable {
  private static final Duration TICK = Duration.ofMillis(5);

  /**
   * The maximum number of ticks for which the clock stays paused. A simulation step that takes
   * longer must be waiting for a timeout.
   */
  private static final int HELD_TICKS_MAX = 2_000;

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicInteger waits = new AtomicInteger();
  private final ScheduledExecutorService ticker = Executors.newSingleThreadScheduledExecutor();
  private int heldTicks;

  SimulatedClock() {
    var _ = ticker.scheduleWithFixedDelay(this::tick, 0, TICK.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void tick() {
    heldTicks = waits.get() > 0 ? 0 : heldTicks + 1;
    if (heldTicks == 0 || heldTicks > HELD_TICKS_MAX) {
      advance(TICK);
    }
  }

  @Override
  public long nanoTime() {
    return nanos.get();
  }

  void advance(Duration time) {
    nanos.addAndGet(time.toNanos());
  }

  /** Runs a blocking action, and lets the clock advance in the meantime. */
  void runDuring(Runnable wait) {
    waits.incrementAndGet();
    try {
      wait.run();
    } finally {
      waits.decrementAndGet();
    }
  }

  @Override
  public void close() {
    ticker.shutdownNow();
  }
}
