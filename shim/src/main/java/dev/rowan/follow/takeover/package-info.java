/**
 * The switch that makes the mirror the owner, the checks that precede it, and the maintenance of
 * the fence afterwards.
 */
@NullMarked
package dev.rowan.follow.takeover;

import org.jspecify.annotations.NullMarked;
