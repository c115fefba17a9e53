package dev.rowan.telemetry.metrics;

import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Process and JVM metrics, under the names that the official Prometheus clients use. They are read
 * at each scrape. Metrics that come from /proc are omitted on systems that don't have it.
 */
final class ProcessMetrics {
  private static final Path PROC = Path.of("/proc/self");
  private static final Pattern OPEN_FILES = Pattern.compile("Max open files\\s+(\\d+)");
  private static final double MILLIS_PER_SECOND = 1e3;
  private static final double NANOS_PER_SECOND = 1e9;
  private static final double KIB = 1024;

  private ProcessMetrics() {}

  static void register(Registrar register) {
    jvm(register);
    register.gauge(
        "Time when the process started, in seconds since 1970.",
        ProcessMetrics::start,
        "process_start_time_seconds");
    register.counter("CPU time used.", ProcessMetrics::cpu, "process_cpu_seconds_total");
    if (Files.isReadable(PROC.resolve("status"))) {
      register.gauge(
          "Resident memory.", () -> status("VmRSS:") * KIB, "process_resident_memory_bytes");
      register.gauge(
          "Virtual memory.", () -> status("VmSize:") * KIB, "process_virtual_memory_bytes");
      register.gauge(
          "Open file descriptors.", ProcessMetrics::openFiles, "process_open_fds", "os_fd_used");
      register.gauge(
          "Maximum number of open file descriptors.",
          ProcessMetrics::openFilesMax,
          "process_max_fds",
          "os_fd_limit");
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

  private static double start() {
    return ManagementFactory.getRuntimeMXBean().getStartTime() / MILLIS_PER_SECOND;
  }

  private static double cpu() {
    return ManagementFactory.getOperatingSystemMXBean()
            instanceof com.sun.management.OperatingSystemMXBean system
        ? system.getProcessCpuTime() / NANOS_PER_SECOND
        : Double.NaN;
  }

  /** Reads a value in kibibytes from /proc/self/status. */
  private static double status(String key) {
    return lines("status").stream()
        .filter(line -> line.startsWith(key))
        .mapToDouble(line -> Double.parseDouble(line.replaceAll("\\D", "")))
        .findFirst()
        .orElse(Double.NaN);
  }

  private static double openFiles() {
    try (Stream<Path> open = Files.list(PROC.resolve("fd"))) {
      return open.count();
    } catch (IOException e) {
      return Double.NaN;
    }
  }

  private static double openFilesMax() {
    return lines("limits").stream()
        .map(OPEN_FILES::matcher)
        .filter(Matcher::find)
        .mapToDouble(line -> Double.parseDouble(line.group(1)))
        .findFirst()
        .orElse(Double.NaN);
  }

  private static List<String> lines(String file) {
    try {
      return Files.readAllLines(PROC.resolve(file));
    } catch (IOException e) {
      return List.of();
    }
  }
}
