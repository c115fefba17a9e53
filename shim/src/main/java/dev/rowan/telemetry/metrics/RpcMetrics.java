package dev.rowan.telemetry.metrics;

import dev.rowan.net.grpc.CallTracers;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Records the count, messages, bytes and duration of gRPC calls, and reports slow calls to {@link
 * SlowWork}. The metrics have the same names as in etcd's gRPC library.
 *
 * <p>Each call costs one method lookup, plus a counter update when it starts, when it finishes and
 * for each message. No locks are taken. As in etcd, the messages of unary methods are not counted
 * separately. Each started call counts as one message received, and each finished call counts as
 * one message sent, even if it failed. Thread-safe.
 */
public final class RpcMetrics implements CallTracers {
  private static final double NANOS_PER_SECOND = 1e9;

  static final List<String> LABELS = List.of("grpc_type", "grpc_service", "grpc_method");

  /**
   * The histogram buckets of {@code grpc_server_handling_seconds}, which are the Go library's
   * defaults.
   */
  private static final double[] HANDLING_SECONDS = {
    .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10
  };

  private final PrometheusRegistry registry;
  private final SlowWork slow;
  private final Map<String, MethodCalls> methods = new ConcurrentHashMap<>();

  /** The methods whose durations etcd exports as separate metrics. */
  private final Map<String, DistributionDataPoint> dedicatedHistograms;

  private final Histogram durations;
  private final LongAdder unknownCalls;
  private final LongAdder receivedBytes;
  private final LongAdder sentBytes;
  private @Nullable Histogram handling;

  RpcMetrics(Registrar register, SlowWork slow) {
    this.registry = register.registry();
    this.slow = slow;
    durations =
        Histogram.builder()
            .name("rowan_grpc_request_duration_seconds")
            .help("Duration of a call, excluding streams.")
            .labelNames("method")
            .classicOnly()
            .classicUpperBounds(Metrics.SECONDS)
            .withoutExemplars()
            .register(registry);
    unknownCalls =
        register.counter("Calls to unknown methods.", "rowan_grpc_unknown_methods_total");
    receivedBytes =
        register.counter(
            "Bytes of messages received from clients.",
            "etcd_network_client_grpc_received_bytes_total");
    sentBytes =
        register.counter(
            "Bytes of messages sent to clients.", "etcd_network_client_grpc_sent_bytes_total");
    dedicatedHistograms = dedicatedHistograms(register);
    counter("grpc_server_started_total", "Calls started.", MethodCalls::started);
    counter(
        "grpc_server_msg_received_total", "Messages received from clients.", MethodCalls::received);
    counter("grpc_server_msg_sent_total", "Messages sent to clients.", MethodCalls::sent);
    registry.register((Collector) this::handled);
  }

  private CounterSnapshot handled() {
    CounterSnapshot.Builder counter =
        CounterSnapshot.builder()
            .name("grpc_server_handled")
            .help("Calls completed, by status code.");
    methods.values().forEach(method -> method.handled(counter));
    return counter.build();
  }

  private static Map<String, DistributionDataPoint> dedicatedHistograms(Registrar register) {
    return Map.of(
        "etcdserverpb.Maintenance/Snapshot",
        register.histogram(
            "etcd_disk_backend_snapshot_duration_seconds",
            "Time taken to create a snapshot and send it to the client.",
            Metrics.doubling(0.01, 17)),
        "etcdserverpb.Maintenance/Hash",
        register.histogram(
            "etcd_mvcc_hash_duration_seconds",
            "Duration of a Hash call.",
            Metrics.doubling(0.01, 15)),
        "etcdserverpb.Maintenance/HashKV",
        register.histogram(
            "etcd_mvcc_hash_rev_duration_seconds",
            "Duration of a HashKV call.",
            Metrics.doubling(0.01, 15)));
  }

  private void counter(String name, String help, ToLongFunction<MethodCalls> value) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(LABELS.toArray(String[]::new))
        .callback(count ->
            methods
                .values()
                .forEach(calls -> count.call((double) value.applyAsLong(calls), calls.labels())))
        .register(registry);
  }

  /** Adds etcd's latency histogram for all calls. Must be called before {@link #expect}. */
  public void enableExtensive() {
    handling =
        Histogram.builder()
            .name("grpc_server_handling_seconds")
            .help("Duration of a call.")
            .labelNames(LABELS.toArray(String[]::new))
            .classicOnly()
            .classicUpperBounds(HANDLING_SECONDS)
            .withoutExemplars()
            .register(registry);
  }

  @Override
  public void expect(List<ServerServiceDefinition> services) {
    for (ServerServiceDefinition service : services) {
      for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
        MethodDescriptor<?, ?> descriptor = method.getMethodDescriptor();
        methods.computeIfAbsent(
            descriptor.getFullMethodName(),
            name ->
                new MethodCalls(descriptor, durations, handling, dedicatedHistograms.get(name)));
      }
    }
  }

  @Override
  public List<ServerStreamTracer.Factory> factories() {
    return List.of(
        new ServerStreamTracer.Factory() {
          @Override
          public ServerStreamTracer newServerStreamTracer(String name, Metadata headers) {
            return begin(name);
          }
        });
  }

  private ServerStreamTracer begin(String name) {
    MethodCalls method = methods.get(name);
    if (method == null) {
      unknownCalls.increment();
      return new ServerStreamTracer() {};
    }
    method.callStarted();
    return new Call(method);
  }

  /** Returns the number of successful calls to a method. */
  long succeeded(String fullMethodName) {
    MethodCalls method = methods.get(fullMethodName);
    return method == null ? 0 : method.ended(Status.Code.OK);
  }

  /**
   * Returns the status code that Go's gRPC library would record. When a client loses its
   * connection, Go records its calls as cancelled. Java records them as unavailable, which would
   * look like server failures.
   */
  private static Status.Code code(Status status) {
    boolean lost =
        status.getCode() == Status.Code.UNAVAILABLE
            && !String.valueOf(status.getDescription()).startsWith("etcdserver: ");
    return lost ? Status.Code.CANCELLED : status.getCode();
  }

  private final class Call extends ServerStreamTracer {
    private final MethodCalls method;
    private final long startNanos = System.nanoTime();
    private Attributes attributes = Attributes.EMPTY;
    private long requestBytes;
    private long responseBytes;

    Call(MethodCalls method) {
      this.method = method;
    }

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
      attributes = call.getAttributes();
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
      requestBytes = wireBytes;
      receivedBytes.add(Math.max(0, wireBytes));
      method.messageReceived();
    }

    @Override
    public void outboundMessageSent(int number, long wireBytes, long uncompressedBytes) {
      responseBytes = wireBytes;
      sentBytes.add(Math.max(0, wireBytes));
      method.messageSent();
    }

    @Override
    public void streamClosed(Status status) {
      long nanos = System.nanoTime() - startNanos;
      method.ended(code(status), nanos / NANOS_PER_SECOND);
      if (slow.isSlowCall(nanos) && method.unary()) {
        slow.logSlowCall(
            "/" + method.labels()[1] + "/" + method.labels()[2],
            status.getCode(),
            nanos,
            attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
            requestBytes,
            responseBytes);
      }
    }
  }
}
