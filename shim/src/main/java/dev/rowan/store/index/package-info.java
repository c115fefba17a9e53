/**
 * The key index: all retained revisions of all keys, in an in-memory tree that can be read without
 * locking.
 */
@NullMarked
package dev.rowan.store.index;

import org.jspecify.annotations.NullMarked;
