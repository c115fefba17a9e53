/** A member's directory: the log's files and their repair, snapshots, and durable writes. */
@NullMarked
package dev.rowan.raft.files;

import org.jspecify.annotations.NullMarked;
