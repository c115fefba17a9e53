/** Sends, exports and restores snapshot files in etcd's format. */
@NullMarked
package dev.rowan.features.backup.snapshot;

import org.jspecify.annotations.NullMarked;
