/** Applies commands to the store's in-memory state. */
@NullMarked
package dev.rowan.store.apply;

import org.jspecify.annotations.NullMarked;
