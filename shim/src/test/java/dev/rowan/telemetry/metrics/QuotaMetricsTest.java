package dev.rowan.telemetry.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.proto.rowanpb.QuotaState;
import dev.rowan.store.model.ResourceName;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class QuotaMetricsTest {
  private static QuotaOwner.Builder limited(String prefix, long bytes, long limitBytes) {
    return QuotaOwner.newBuilder()
        .setPrefix(ByteString.copyFromUtf8(prefix))
        .setBytes(bytes)
        .setLimitBytes(limitBytes);
  }

  @Test
  void catchAllLabelRepresentsThePrefixClosestToItsLimit() {
    QuotaState state =
        QuotaState.newBuilder()
            .addLimited(limited("/a/", 9, 10))
            .addLimited(limited("/b/", 50, 1_000))
            .build();

    List<String> series = new ArrayList<>();
    for (var metric : new QuotaMetrics(() -> state, _ -> "").collect()) {
      for (var point : ((GaugeSnapshot) metric).getDataPoints()) {
        series.add(
            metric.getMetadata().getName()
                + " "
                + point.getLabels().get("owner")
                + " "
                + point.getValue());
      }
    }

    assertThat(series)
        .containsExactlyInAnyOrder(
            "rowan_quota_limit_bytes other 10.0", "rowan_quota_limit_used_bytes other 9.0");
  }

  @Test
  void publicLabelOfAKubernetesOwnerOmitsItsNamespace() {
    QuotaState state =
        QuotaState.newBuilder().addRefused(limited("/registry/secrets/payroll/", 1, 0)).build();

    assertThat(new QuotaMetrics(() -> state, ResourceName::ofKubernetes).collect())
        .flatMap(metric -> ((GaugeSnapshot) metric).getDataPoints())
        .map(point -> point.getLabels().get("owner"))
        .containsExactly("/registry/secrets/");
  }
}
