/** Applies commands to the store's state in memory. */
@NullMarked
package dev.rowan.store.apply;

import org.jspecify.annotations.NullMarked;
