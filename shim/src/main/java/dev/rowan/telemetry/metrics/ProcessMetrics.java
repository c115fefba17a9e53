package dev.rowan.telemetry.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.stream.Stream;

/**
 * The metrics of the process and its JVM. The Prometheus library provides the {@code process_}
 * metrics. This class registers the rest, which the library either doesn't provide or names
 * differently.
 */
final class ProcessMetrics {
  private static final double MILLIS_PER_SECOND = 1e3;

  private ProcessMetrics() {}

  static void register(Registrar register) {
    Registrar process = new Registrar(new PrometheusRegistry());
    io.prometheus.metrics.instrumentation.jvm.ProcessMetrics.builder().register(process.registry());
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
      process.gauge("Open file descriptors.", system::getOpenFileDescriptorCount, "os_fd_used");
      register.gauge(
          "Maximum number of open file descriptors.",
          system::getMaxFileDescriptorCount,
          "os_fd_limit");
    }
    register.registry().register((MultiCollector) () -> scrapeIfPossible(process.registry()));
    jvm(register);
  }

  /**
   * Java needs a free file descriptor to count the open ones. Without one, the other metrics must
   * still be served.
   */
  private static MetricSnapshots scrapeIfPossible(PrometheusRegistry process) {
    try {
      return process.scrape();
    } catch (InternalError outOfDescriptors) {
      return new MetricSnapshots();
    }
  }

  private static void jvm(Registrar register) {
    GaugeWithCallback.builder()
        .name("jvm_memory_used_bytes")
        .help("Memory that the JVM uses.")
        .labelNames("area")
        .callback(area -> {
          var memory = ManagementFactory.getMemoryMXBean();
          area.call((double) memory.getHeapMemoryUsage().getUsed(), "heap");
          area.call((double) memory.getNonHeapMemoryUsage().getUsed(), "nonheap");
        })
        .register(register.registry());
    register.gauge(
        "Maximum size of the heap.",
        () -> Runtime.getRuntime().maxMemory(),
        "jvm_memory_heap_max_bytes");
    register.counter(
        "Time spent on garbage collection.",
        () ->
            collectors().mapToLong(GarbageCollectorMXBean::getCollectionTime).sum()
                / MILLIS_PER_SECOND,
        "jvm_gc_seconds_total");
    register.counter(
        "Garbage collections.",
        () -> collectors().mapToLong(GarbageCollectorMXBean::getCollectionCount).sum(),
        "jvm_gc_collections_total");
    register.gauge(
        "Platform threads.",
        () -> ManagementFactory.getThreadMXBean().getThreadCount(),
        "jvm_threads_current");
  }

  private static Stream<GarbageCollectorMXBean> collectors() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream();
  }
}
