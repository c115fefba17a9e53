package dev.rowan.telemetry.metrics;

import dev.rowan.proto.rowanpb.Resource;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.List;
import java.util.function.Supplier;

/**
 * Per-resource metrics, labelled by the resource's key prefix. The totals are computed once per
 * scrape. Thread-safe.
 *
 * @param resources supplies the resources, of which there are about a hundred
 */
public record ResourceMetrics(Supplier<List<Resource>> resources) implements MultiCollector {
  @Override
  public MetricSnapshots collect() {
    GaugeSnapshot.Builder keys =
        GaugeSnapshot.builder().name("rowan_resource_keys").help("Live keys by resource.");
    GaugeSnapshot.Builder bytes =
        GaugeSnapshot.builder()
            .name("rowan_resource_bytes")
            .help("Bytes of live keys and their values by resource.");
    CounterSnapshot.Builder writes =
        CounterSnapshot.builder().name("rowan_resource_writes").help("Key changes by resource.");
    for (Resource resource : resources.get()) {
      Labels labels = Labels.of("resource", resource.getPrefix().toStringUtf8());
      keys.dataPoint(gauge(resource.getKeys(), labels));
      bytes.dataPoint(gauge(resource.getBytes(), labels));
      writes.dataPoint(
          CounterDataPointSnapshot.builder()
              .value((double) resource.getWrites())
              .labels(labels)
              .build());
    }
    return new MetricSnapshots(keys.build(), bytes.build(), writes.build());
  }

  private static GaugeDataPointSnapshot gauge(long value, Labels labels) {
    return GaugeDataPointSnapshot.builder().value((double) value).labels(labels).build();
  }
}
