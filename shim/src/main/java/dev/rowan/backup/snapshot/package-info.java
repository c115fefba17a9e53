/** Sends, exports and restores snapshot files in etcd's format. */
@NullMarked
package dev.rowan.backup.snapshot;

import org.jspecify.annotations.NullMarked;
