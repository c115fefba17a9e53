/**
 * Implements the switch, in which a mirror takes over from its source. Also checks the source
 * beforehand, and keeps it fenced afterwards.
 */
@NullMarked
package dev.rowan.features.mirror.takeover;

import org.jspecify.annotations.NullMarked;
