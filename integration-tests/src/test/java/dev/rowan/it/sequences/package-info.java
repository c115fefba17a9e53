/** Seeded random request sequences that run in lockstep against two servers. */
@NullMarked
package dev.rowan.it.sequences;

import org.jspecify.annotations.NullMarked;
