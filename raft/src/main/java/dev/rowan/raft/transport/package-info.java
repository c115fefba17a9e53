/**
 * The transport between members: connections, frames, calls and their replies, and the threads that
 * serve them.
 */
@NullMarked
package dev.rowan.raft.transport;

import org.jspecify.annotations.NullMarked;
