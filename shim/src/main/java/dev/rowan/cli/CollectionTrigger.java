package dev.rowan.cli;

import com.sun.management.HotSpotDiagnosticMXBean;
import dev.rowan.store.host.MemoryBudget;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Starts a collection each time the heap's old generation has grown by a third. Each update makes
 * garbage there: the value that it replaces. By itself, the JVM collects it when the heap is full,
 * and on a busy machine the heap has grown to several times its usual size by then. Runs on a
 * thread of its own.
 */
public final class CollectionTrigger {
  private static final Duration PERIOD = Duration.ofSeconds(5);

  /** The period while the old generation changes. A busy server fills it within seconds. */
  private static final Duration BUSY_PERIOD = Duration.ofMillis(500);

  /** Bytes of growth that don't matter. */
  static final long GROWTH_MIN = 16L << 20;

  private final LongSupplier usedBytes;
  private final Runnable collect;

  /** The least that was in use since a collection was last started. */
  private long leastBytes = Long.MAX_VALUE;

  private long lastBytes;

  /**
   * @param usedBytes of the old generation
   * @param collect collects
   */
  CollectionTrigger(LongSupplier usedBytes, Runnable collect) {
    this.usedBytes = usedBytes;
    this.collect = collect;
  }

  /** Checks the heap periodically, if the JVM has the flags of either profile. */
  public static void start() {
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      if ((pool.getName().equals("G1 Old Gen") && collectsConcurrently())
          || (pool.getName().equals("Tenured Gen") && MemoryBudget.isSmallProfile())) {
        CollectionTrigger trigger =
            new CollectionTrigger(() -> pool.getUsage().getUsed(), System::gc);
        trigger.repeat(
            Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().name("rowan-collector").daemon().factory()),
            PERIOD);
      }
    }
  }

  /**
   * Whether a collection that is asked for runs next to the other threads. The one that asks waits
   * for its end.
   */
  private static boolean collectsConcurrently() {
    return Boolean.parseBoolean(
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
            .getVMOption("ExplicitGCInvokesConcurrent")
            .getValue());
  }

  private void repeat(ScheduledExecutorService thread, Duration after) {
    var _ = thread.schedule(() -> repeat(thread, check()), after.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Returns the time until the next check. */
  Duration check() {
    long used = usedBytes.getAsLong();
    boolean changed = used != lastBytes;
    lastBytes = used;
    leastBytes = Math.min(leastBytes, used);
    if (used - leastBytes > Math.max(GROWTH_MIN, leastBytes / 3)) {
      leastBytes = used;
      collect.run();
    }
    return changed ? BUSY_PERIOD : PERIOD;
  }
}
