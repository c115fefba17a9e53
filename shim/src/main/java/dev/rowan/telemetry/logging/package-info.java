/** Configures logging and formats log lines. */
@NullMarked
package dev.rowan.telemetry.logging;

import org.jspecify.annotations.NullMarked;
