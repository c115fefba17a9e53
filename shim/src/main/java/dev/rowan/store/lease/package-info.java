/** Leases: their keys, when they expire, and how they are stored. */
@NullMarked
package dev.rowan.store.lease;

import org.jspecify.annotations.NullMarked;
