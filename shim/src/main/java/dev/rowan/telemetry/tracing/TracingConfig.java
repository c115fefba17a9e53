package dev.rowan.telemetry.tracing;

import org.jspecify.annotations.Nullable;

/**
 * Specifies which calls are traced and where the spans are sent.
 *
 * @param collector the host:port of a collector that accepts OTLP over gRPC without TLS
 * @param serviceName the service name in spans, which is the same for all instances
 * @param instanceId the name of this instance in spans, or null to omit it
 * @param samplingRate the number of calls per million to trace when the caller has made no sampling
 *     decision
 */
public record TracingConfig(
    String collector, String serviceName, @Nullable String instanceId, int samplingRate) {
  /** The {@link #samplingRate} that traces all calls. */
  public static final int ALL = 1_000_000;
}
