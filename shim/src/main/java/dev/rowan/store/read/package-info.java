/** Serves ranges and read-only transactions. */
@NullMarked
package dev.rowan.store.read;

import org.jspecify.annotations.NullMarked;
