/** Prometheus metrics. */
@NullMarked
package dev.rowan.telemetry.metrics;

import org.jspecify.annotations.NullMarked;
