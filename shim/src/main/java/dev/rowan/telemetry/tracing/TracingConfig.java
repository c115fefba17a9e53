package dev.rowan.telemetry.tracing;

import org.jspecify.annotations.Nullable;

/**
 * Which calls are traced, and where the spans go.
 *
 * @param collector host:port that accepts OTLP over gRPC without TLS
 * @param serviceName service name in spans, the same for all instances
 * @param instanceId name of this instance in spans; null for none
 * @param samplingRate calls traced per million, of those whose caller did not decide
 */
public record TracingConfig(
    String collector, String serviceName, @Nullable String instanceId, int samplingRate) {
  /** The {@link #samplingRate} that traces all calls. */
  public static final int ALL = 1_000_000;
}
