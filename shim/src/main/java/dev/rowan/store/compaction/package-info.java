/** Automatic compaction, and pruning: deleting the rows that compaction made unreadable. */
@NullMarked
package dev.rowan.store.compaction;

import org.jspecify.annotations.NullMarked;
