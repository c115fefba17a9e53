package dev.rowan.support;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;

/** Limits that depend on this process's heap size, shared by all modules. */
public final class Memory {
  public static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  private Memory() {}

  /** Returns the JVM's limit for direct buffers, which defaults to the heap size. */
  public static long directBytesMax() {
    try {
      var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      long bytes =
          jvm == null ? 0 : Long.parseLong(jvm.getVMOption("MaxDirectMemorySize").getValue());
      return bytes > 0 ? bytes : HEAP_BYTES;
    } catch (IllegalArgumentException _) {
      // An application may embed Rowan in a JVM other than HotSpot.
      return HEAP_BYTES;
    }
  }

  /** Returns whether the launcher has chosen the small memory profile. */
  public static boolean isSmallProfile() {
    return "small".equals(System.getProperty("rowan.profile"));
  }

  /**
   * Returns whether the small profile is in use with a heap below 80 MiB, which the launcher
   * chooses if there is less than 192 MiB of memory.
   */
  public static boolean isTinyHeap() {
    return isSmallProfile() && HEAP_BYTES < 80 << 20;
  }

  /**
   * Returns the size limit for a group of rows that is read or written at once: {@code
   * preferredBytes}, or less if the heap is small. The limit is a small fraction of the heap,
   * because drivers and encoders copy such rows, and several tasks may each hold a group.
   */
  public static long chunkBytes(long preferredBytes) {
    return Math.min(preferredBytes, Math.max(1 << 20, HEAP_BYTES / 32));
  }
}
