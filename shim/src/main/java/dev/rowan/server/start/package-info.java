/**
 * Decides which data a start serves. The {@code Surveyor} lists what exists, the {@code Planner}
 * turns that and the flags into a {@code StartPlan}, and {@code Startup} executes it.
 */
@NullMarked
package dev.rowan.server.start;

import org.jspecify.annotations.NullMarked;
