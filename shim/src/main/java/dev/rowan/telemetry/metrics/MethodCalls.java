package dev.rowan.telemetry.metrics;

import com.google.common.base.Suppliers;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The call counters of one gRPC method. Thread-safe. */
final class MethodCalls {
  /** The names of the status codes in Go's gRPC library, in numeric order. */
  private static final String[] CODES = {
    "OK",
    "Canceled",
    "Unknown",
    "InvalidArgument",
    "DeadlineExceeded",
    "NotFound",
    "AlreadyExists",
    "PermissionDenied",
    "ResourceExhausted",
    "FailedPrecondition",
    "Aborted",
    "OutOfRange",
    "Unimplemented",
    "Internal",
    "Unavailable",
    "DataLoss",
    "Unauthenticated"
  };

  private final String[] labels;
  private final boolean unary;
  private final LongAdder started = new LongAdder();
  private final LongAdder[] ended = new LongAdder[CODES.length];
  private final LongAdder received = new LongAdder();
  private final LongAdder sent = new LongAdder();

  /** Created by the first call. Most methods are never called, and would double a scrape's size. */
  private final Supplier<DistributionDataPoint> duration;

  /** The labels for each status code, which are expensive to validate and sort. */
  private final Supplier<List<Labels>> codeLabels = Suppliers.memoize(this::codeLabels);

  private final @Nullable DistributionDataPoint handling;
  private final @Nullable DistributionDataPoint successDurations;

  /**
   * Creates the counters for a method.
   *
   * @param durations the latency histogram for unary methods
   * @param handling the latency histogram for all methods, or null
   * @param successDurations a latency histogram for only the successful calls of this method, or
   *     null
   */
  MethodCalls(
      MethodDescriptor<?, ?> method,
      Histogram durations,
      @Nullable Histogram handling,
      @Nullable DistributionDataPoint successDurations) {
    String name = method.getFullMethodName();
    labels =
        new String[] {
          type(method.getType()),
          String.valueOf(method.getServiceName()),
          String.valueOf(method.getBareMethodName())
        };
    unary = method.getType() == MethodType.UNARY;
    Arrays.setAll(ended, code -> new LongAdder());
    duration = Suppliers.memoize(() -> durations.labelValues(name));
    this.handling = handling == null ? null : handling.labelValues(labels);
    this.successDurations = successDurations;
  }

  private static String type(MethodType type) {
    return switch (type) {
      case UNARY, UNKNOWN -> "unary";
      case CLIENT_STREAMING -> "client_stream";
      case SERVER_STREAMING -> "server_stream";
      case BIDI_STREAMING -> "bidi_stream";
    };
  }

  /** Returns the name that Go's gRPC library uses for a status code. */
  static String name(Status.Code code) {
    return CODES[code.value()];
  }

  /** Returns whether the method takes a single request and returns a single response. */
  boolean unary() {
    return unary;
  }

  void callStarted() {
    started.increment();
  }

  void messageReceived() {
    if (!unary) {
      received.increment();
    }
  }

  void messageSent() {
    if (!unary) {
      sent.increment();
    }
  }

  void ended(Status.Code code, double seconds) {
    ended[code.value()].increment();
    if (unary) {
      duration.get().observe(seconds);
    }
    if (handling != null) {
      handling.observe(seconds);
    }
    if (successDurations != null && code == Status.Code.OK) {
      successDurations.observe(seconds);
    }
  }

  /** Returns the method's type, service and name. */
  String[] labels() {
    return labels;
  }

  long started() {
    return started.sum();
  }

  long received() {
    return unary ? started.sum() : received.sum();
  }

  long sent() {
    return unary ? Arrays.stream(ended).mapToLong(LongAdder::sum).sum() : sent.sum();
  }

  long ended(Status.Code code) {
    return ended[code.value()].sum();
  }

  /** Exports the completed calls by status code, including codes that never occurred. */
  void handled(CounterSnapshot.Builder counter) {
    for (int code = 0; code < CODES.length; code++) {
      counter.dataPoint(
          CounterDataPointSnapshot.builder()
              .labels(codeLabels.get().get(code))
              .value((double) ended[code].sum())
              .build());
    }
  }

  private List<Labels> codeLabels() {
    Labels method = Labels.of(RpcMetrics.LABELS, List.of(labels));
    return Arrays.stream(CODES).map(code -> method.add("grpc_code", code)).toList();
  }
}
