/** etcd's snapshot file: sending, exporting and restoring it. */
@NullMarked
package dev.rowan.backup.snapshot;

import org.jspecify.annotations.NullMarked;
