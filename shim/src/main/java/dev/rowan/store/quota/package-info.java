/** The fair quota policy: who owns the store's bytes, who is refused, and how room is made. */
@NullMarked
package dev.rowan.store.quota;

import org.jspecify.annotations.NullMarked;
