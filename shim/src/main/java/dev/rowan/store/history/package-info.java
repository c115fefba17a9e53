/** Reads and expires the history: the store's state at an earlier moment, and the changes since. */
@NullMarked
package dev.rowan.store.history;

import org.jspecify.annotations.NullMarked;
