package dev.rowan.telemetry.metrics;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Gauge;
import io.prometheus.metrics.model.registry.PrometheusRegistry;

/** Exports the results of health checks under etcd's metric names (H-8). Thread-safe. */
public final class HealthMetrics {
  private final Gauge successes;
  private final Gauge failures;
  private final Gauge last;
  private final Counter checks;

  /**
   * Registers the metrics. Two of etcd's counters are exported as gauges, because the Prometheus
   * library rejects a counter whose name does not end in "_total".
   */
  public HealthMetrics(PrometheusRegistry registry) {
    successes =
        Gauge.builder()
            .name("etcd_server_health_success")
            .help("Requests to /health that found this member healthy.")
            .register(registry);
    failures =
        Gauge.builder()
            .name("etcd_server_health_failures")
            .help("Requests to /health that found this member unhealthy.")
            .register(registry);
    last =
        Gauge.builder()
            .name("etcd_server_healthcheck")
            .help("Last result of each health check: 1 for healthy, else 0.")
            .labelNames("type", "name")
            .register(registry);
    checks =
        Counter.builder()
            .name("etcd_server_healthchecks_total")
            .help("Runs of each health check.")
            .labelNames("type", "name", "status")
            .withoutExemplars()
            .register(registry);
  }

  /** Records a response to /health. */
  public void responded(boolean healthy) {
    (healthy ? successes : failures).inc();
  }

  /**
   * Records the result of a health check.
   *
   * @param type livez or readyz
   */
  public void checked(String type, String name, boolean healthy) {
    last.labelValues(type, name).set(healthy ? 1 : 0);
    checks.labelValues(type, name, healthy ? "success" : "error").inc();
  }
}
