package dev.rowan.follow;

import dev.rowan.store.host.Clock;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The clock of all servers in one history. It stands still during the history's steps, so only a
 * drawn fault makes a switch time out or a lease expire there, however busy the machine is. It runs
 * while the history waits for a result. Any thread.
 */
final class SimulatedClock implements Clock, AutoCloseable {
  private static final Duration TICK = Duration.ofMillis(5);

  /** A step that takes this many ticks is waiting for a timeout, so the clock runs again. */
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

  /** Lets time pass during a wait. */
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
