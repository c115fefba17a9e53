package dev.rowan.telemetry.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.Status;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RpcMetricsTest {
  private static final String WATCH = "etcdserverpb.Watch/Watch";

  private final Metrics metrics = new Metrics("test");

  /** Finishes one call with each status, and returns the status codes that were recorded. */
  private List<String> counted(Status... ends) {
    BindableService watch = new WatchGrpc.WatchImplBase() {};
    metrics.rpc().expect(List.of(watch.bindService()));
    for (Status end : ends) {
      metrics
          .rpc()
          .factories()
          .getFirst()
          .newServerStreamTracer(WATCH, new Metadata())
          .streamClosed(end);
    }
    return metrics.registry().scrape("grpc_server_handled"::equals).stream()
        .flatMap(counter -> ((CounterSnapshot) counter).getDataPoints().stream())
        .filter(count -> count.getValue() > 0)
        .flatMap(RpcMetricsTest::codes)
        .toList();
  }

  private static Stream<String> codes(CounterDataPointSnapshot count) {
    String code = String.valueOf(count.getLabels().get("grpc_code"));
    return Stream.generate(() -> code).limit((long) count.getValue());
  }

  /** etcd's alerts treat Unavailable as a server failure. */
  @Test
  void callsOnLostConnectionAreCountedAsCancelled() {
    assertThat(
            counted(
                Status.CANCELLED,
                Status.UNAVAILABLE.withDescription("connection terminated for unknown reason"),
                Status.fromThrowable(EtcdError.NO_LEADER.exception())))
        .containsExactlyInAnyOrder("Canceled", "Canceled", "Unavailable");
  }
}
