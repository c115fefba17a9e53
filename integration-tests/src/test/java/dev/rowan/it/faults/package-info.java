/** Checks acknowledged writes and watch events against the store after crashes and other faults. */
@NullMarked
package dev.rowan.it.faults;

import org.jspecify.annotations.NullMarked;
