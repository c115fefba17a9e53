/**
 * Reads and expires the history, which provides the store's state at an earlier point in time and
 * the changes since then.
 */
@NullMarked
package dev.rowan.features.history;

import org.jspecify.annotations.NullMarked;
