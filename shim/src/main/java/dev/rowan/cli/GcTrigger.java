package dev.rowan.cli;

import com.sun.management.HotSpotDiagnosticMXBean;
import dev.rowan.support.Memory;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Triggers a garbage collection whenever the heap's old generation has grown by a third. Runs on
 * its own thread.
 *
 * <p>Each update leaves the key's previous value in the old generation as garbage. By default, the
 * JVM collects this garbage only when the heap is full. On a busy host, the heap has grown to
 * several times its usual size by then.
 */
public final class GcTrigger {
  private static final Duration PERIOD = Duration.ofSeconds(5);

  /**
   * The check interval while the old generation's usage is changing. It is short because a busy
   * server fills the old generation within seconds.
   */
  private static final Duration BUSY_PERIOD = Duration.ofMillis(500);

  /** The old generation must grow by more than this many bytes before a collection is triggered. */
  static final long GROWTH_MIN = 16L << 20;

  private final LongSupplier usedBytes;
  private final Runnable collect;

  /** The lowest usage observed since the last collection was triggered. */
  private long lowestBytes = Long.MAX_VALUE;

  private long lastBytes;

  /**
   * @param usedBytes supplies the current usage of the old generation
   * @param collect triggers a garbage collection
   */
  GcTrigger(LongSupplier usedBytes, Runnable collect) {
    this.usedBytes = usedBytes;
    this.collect = collect;
  }

  /**
   * Starts checking the heap periodically. Does nothing unless the JVM runs with G1 and concurrent
   * explicit collections, or with the serial collector in the small memory profile.
   */
  public static void start() {
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      if ((pool.getName().equals("G1 Old Gen") && collectsConcurrently())
          || (pool.getName().equals("Tenured Gen") && Memory.isSmallProfile())) {
        GcTrigger trigger = new GcTrigger(() -> pool.getUsage().getUsed(), System::gc);
        trigger.repeat(
            Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().name("rowan-collector").daemon().factory()),
            PERIOD);
      }
    }
  }

  /**
   * Returns whether an explicitly requested collection runs concurrently with the other threads.
   * The requesting thread still waits for it to finish.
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

  /** Triggers a collection if one is needed, and returns the time until the next check. */
  Duration check() {
    long used = usedBytes.getAsLong();
    boolean changed = used != lastBytes;
    lastBytes = used;
    lowestBytes = Math.min(lowestBytes, used);
    if (used - lowestBytes > Math.max(GROWTH_MIN, lowestBytes / 3)) {
      lowestBytes = used;
      collect.run();
    }
    return changed ? BUSY_PERIOD : PERIOD;
  }
}
