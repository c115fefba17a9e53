/**
 * OpenTelemetry tracing of calls. With --enable-distributed-tracing, {@code Tracing} puts a {@code
 * TracedCall} into the gRPC context, and the threads that process the call report its stages to
 * that object. Otherwise {@code CallTrace.current} returns a no-op trace, and no OpenTelemetry
 * class is loaded.
 */
@NullMarked
package dev.rowan.telemetry.tracing;

import org.jspecify.annotations.NullMarked;
