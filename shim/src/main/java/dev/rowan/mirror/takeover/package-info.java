/**
 * The switch that makes the mirror the owner, the checks that precede it, and the maintenance of
 * the fence afterwards.
 */
@NullMarked
package dev.rowan.mirror.takeover;

import org.jspecify.annotations.NullMarked;
