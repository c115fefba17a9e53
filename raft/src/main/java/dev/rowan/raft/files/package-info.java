/**
 * Manages a member's directory: reading and repairing the log files, transferring snapshots, and
 * writing files durably.
 */
@NullMarked
package dev.rowan.raft.files;

import org.jspecify.annotations.NullMarked;
