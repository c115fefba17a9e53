/** The switch that makes the copy the owner, its checks, and the care for the fence afterwards. */
@NullMarked
package dev.rowan.follow.takeover;

import org.jspecify.annotations.NullMarked;
