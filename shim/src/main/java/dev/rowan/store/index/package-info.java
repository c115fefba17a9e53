/**
 * The key index: all kept revisions of all keys, in an in-memory tree that readers use without
 * locks.
 */
@NullMarked
package dev.rowan.store.index;

import org.jspecify.annotations.NullMarked;
