/** Hashes, defragmentation, the quota and the store's size. */
@NullMarked
package dev.rowan.store.maintenance;

import org.jspecify.annotations.NullMarked;
