/**
 * The revision log of a quorum. Raft orders the batches, and each member stores a copy of the log
 * in a file.
 */
@NullMarked
package dev.rowan.features.quorum;

import org.jspecify.annotations.NullMarked;
