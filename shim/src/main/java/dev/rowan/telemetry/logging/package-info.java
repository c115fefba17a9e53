/** Configures the log and formats its lines. */
@NullMarked
package dev.rowan.telemetry.logging;

import org.jspecify.annotations.NullMarked;
