/**
 * Spans of OpenTelemetry for calls. With --enable-distributed-tracing, {@code Tracing} puts a
 * {@code TracedCall} into gRPC's context, and the threads that continue the call report its stages
 * to it. Otherwise {@code CallTrace.current} is one that does nothing, and no class of
 * OpenTelemetry is loaded.
 */
@NullMarked
package dev.rowan.telemetry.tracing;

import org.jspecify.annotations.NullMarked;
