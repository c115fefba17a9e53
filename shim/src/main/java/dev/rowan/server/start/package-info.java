/**
 * Decides which data the server serves at startup. The {@code Surveyor} lists the existing data,
 * the {@code Planner} derives a {@code StartPlan} from that list and the flags, and {@code Startup}
 * executes the plan.
 */
@NullMarked
package dev.rowan.server.start;

import org.jspecify.annotations.NullMarked;
