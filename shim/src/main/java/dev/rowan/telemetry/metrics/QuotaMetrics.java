package dev.rowan.telemetry.metrics;

import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.proto.rowanpb.QuotaState;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.UnaryOperator;

/**
 * The quota metrics, labelled by the owner (key prefix) that uses the space. Thread-safe.
 *
 * @param shown returns the part of a prefix that may be used as a label; if that is empty, the
 *     label is "other"
 */
public record QuotaMetrics(Supplier<QuotaState> state, UnaryOperator<String> shown)
    implements MultiCollector {
  @Override
  public MetricSnapshots collect() {
    QuotaState now = state.get();
    List<QuotaOwner> fastest = now.hasFastest() ? List.of(now.getFastest()) : List.of();
    List<QuotaOwner> limited = fullestOfEachLabel(now.getLimitedList());
    return new MetricSnapshots(
        gauge(
            "rowan_quota_growth_bytes_per_second",
            "Growth rate of the fastest-growing key owner.",
            fastest,
            _ -> now.getBytesPerSecond()),
        gauge(
            "rowan_quota_seconds_left",
            "Time until the store reaches its quota at the current growth rate.",
            now.getSecondsLeft() > 0 ? fastest : List.of(),
            _ -> now.getSecondsLeft()),
        gauge(
            "rowan_quota_refused_owners",
            "Key owners whose writes are refused.",
            now.getRefusedList(),
            _ -> 1),
        gauge(
            "rowan_quota_limit_bytes",
            "Size limit of a key prefix.",
            limited,
            QuotaOwner::getLimitBytes),
        gauge(
            "rowan_quota_limit_used_bytes",
            "Bytes that count against the limit of a prefix.",
            limited,
            QuotaOwner::getBytes));
  }

  /**
   * Returns, for each label, the key prefix that is closest to its limit. Several prefixes can
   * share the label "other", and summing their limits would hide a prefix that has reached its own
   * limit.
   */
  private List<QuotaOwner> fullestOfEachLabel(List<QuotaOwner> limited) {
    BinaryOperator<QuotaOwner> fuller =
        BinaryOperator.maxBy(
            Comparator.comparingDouble(owner -> (double) owner.getBytes() / owner.getLimitBytes()));
    Map<String, QuotaOwner> fullest = new HashMap<>();
    limited.forEach(owner -> fullest.merge(label(owner), owner, fuller));
    return List.copyOf(fullest.values());
  }

  private GaugeSnapshot gauge(
      String name, String help, List<QuotaOwner> owners, ToDoubleFunction<QuotaOwner> value) {
    Map<String, Double> values = new HashMap<>();
    owners.forEach(owner -> values.merge(label(owner), value.applyAsDouble(owner), Double::sum));
    GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
    values.forEach((label, sum) ->
        gauge.dataPoint(
            GaugeDataPointSnapshot.builder().value(sum).labels(Labels.of("owner", label)).build()));
    return gauge.build();
  }

  /**
   * Returns the label for an owner. If the owner is a single key, only its directory is shown,
   * because anyone can read the metrics without authenticating.
   */
  private String label(QuotaOwner owner) {
    String prefix = owner.getPrefix().toStringUtf8();
    String label =
        shown.apply(
            owner.getSingleKey() ? prefix.substring(0, prefix.lastIndexOf('/') + 1) : prefix);
    return !label.isEmpty() && owner.getPrefix().isValidUtf8() ? label : "other";
  }
}
