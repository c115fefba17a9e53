/** Keeps an instance current while other instances append to the same log. */
@NullMarked
package dev.rowan.store.sharing;

import org.jspecify.annotations.NullMarked;
