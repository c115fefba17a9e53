package dev.rowan.telemetry.metrics;

import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;

/**
 * Registers metrics. A metric that also exists in etcd is registered under both Rowan's name and
 * etcd's.
 */
public record Registrar(PrometheusRegistry registry) {
  /** Registers a counter that starts at 0. */
  LongAdder counter(String help, String... names) {
    var count = new LongAdder();
    counter(help, count::sum, names);
    return count;
  }

  /** Registers a monotonically increasing value that is read at each scrape. */
  public void counter(String help, DoubleSupplier value, String... names) {
    for (String name : names) {
      CounterWithCallback.builder()
          .name(name)
          .help(help)
          .callback(counter -> counter.call(value.getAsDouble()))
          .register(registry);
    }
  }

  /** Registers a value that is read at each scrape. */
  public void gauge(String help, DoubleSupplier value, String... names) {
    for (String name : names) {
      GaugeWithCallback.builder()
          .name(name)
          .help(help)
          .callback(gauge -> gauge.call(value.getAsDouble()))
          .register(registry);
    }
  }

  /** Registers a value for each of a fixed set of labels. */
  public <T> void gauge(
      String name, String help, String label, Map<String, T> byLabel, ToDoubleFunction<T> value) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(label)
        .callback(
            gauge -> byLabel.forEach((text, each) -> gauge.call(value.applyAsDouble(each), text)))
        .register(registry);
  }

  /** Registers a string as the label of a gauge that is always 1. */
  public void info(String name, String help, String label, String value) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(label)
        .callback(gauge -> gauge.call(1, value))
        .register(registry);
  }

  DistributionDataPoint histogram(String name, String help, double[] bounds) {
    return Histogram.builder()
        .name(name)
        .help(help)
        .classicOnly()
        .classicUpperBounds(bounds)
        .withoutExemplars()
        .register(registry);
  }
}
