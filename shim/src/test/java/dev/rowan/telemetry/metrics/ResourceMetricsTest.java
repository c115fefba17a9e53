package dev.rowan.telemetry.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.Resource;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ResourceMetricsTest {
  private static final Resource PODS =
      Resource.newBuilder()
          .setPrefix(ByteString.copyFromUtf8("/registry/pods/"))
          .setKeys(2)
          .setBytes(30)
          .setWrites(4)
          .build();

  @Test
  void scrapeComputesResourceTotalsOnlyOnce() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    Metrics metrics = new Metrics("test");
    metrics
        .registry()
        .register(
            new ResourceMetrics(() -> {
              calls.incrementAndGet();
              return List.of(PODS);
            }));
    ByteString.Output text = ByteString.newOutput();

    PrometheusTextFormatWriter.create().write(text, metrics.registry().scrape());

    assertThat(text.toByteString().toStringUtf8())
        .contains("rowan_resource_keys{resource=\"/registry/pods/\"} 2.0")
        .contains("rowan_resource_bytes{resource=\"/registry/pods/\"} 30.0")
        .contains("rowan_resource_writes_total{resource=\"/registry/pods/\"} 4.0");
    assertThat(calls).hasValue(1);
  }
}
